/** Shows which changes the comparison with the snapshot (api.long.test.ts) refuses, and which it allows. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Api } from "./api-shape.ts";
import { breakingChanges } from "./compare-api.ts";
import { readApi } from "./read-api.ts";
import { breakingCliChanges, type Cli } from "./read-cli.ts";
import { REPOSITORY } from "./snapshot.ts";

const MODULE = `
type Options = { size: number; mode?: "a" | "b"; onDone(code: number): void };
type Result = { count: number; items: string[]; next?: Result };
export type Box<T> = { value: T };
export declare function start(name: string, options: Options): Promise<Result>;
export declare class Store { #file; static open(): Store; close(force?: boolean): void }`;

/** What is replaced in the module, by what, and the complaint; null for an addition. */
const EDITS: readonly (readonly [string, string, string | null])[] = [
  ["export declare function", "declare function", "start: removed"],
  ["export type Box", "type Box", "Box: type removed"],
  ["options: Options)", "options: Options, more: number)", "parameter 3 is required now"],
  ["force?: boolean", "", "parameter 1 removed"],
  ["name: string", "name: number", "string became number"],
  ["size: number;", "size: number; more: number;", "Options.more: new and required"],
  ["mode?:", "mode:", "Options.mode: required now"],
  ['"a" | "b"', '"a"', '"b" removed'],
  ["onDone(code: number)", "onDone(code: number | null)", "may now be null"],
  ["count: number;", "", "Result.count: removed"],
  ["count: number;", "count?: number;", "Result.count: optional now"],
  ["string[]", "Iterable<string>", "Array became Iterable"],
  ["Promise<Result>", "Result", "Promise became"],
  ["Box<T>", "Box<T extends string>", "unknown became string"],
  ["close(", "private close(", "Store.close: removed"],
  ["export type Box", "export const added = 1; /** A comment. */ export type Box", null],
  ["options: Options)", "settings: Options, more?: number)", null],
  ["name: string", "name: string | URL", null],
  ["size: number;", "size?: number; more?: number;", null],
  ['"a" | "b"', '"a" | "b" | "c"', null],
  ["onDone(code: number)", "onDone(code: number, signal: string)", null],
  ["count: number;", "count: number; total: number;", null],
  ["Result", "Renamed", null],
  ["Box<T> = { value: T }", "Box<V, W = V> = { value: V; other: W }", null],
  ["close(", "flush(): void; close(code: number): void; close(", null],
];

describe("a module in another folder", () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-api-test-"));
  let all: Api;
  beforeAll(() => {
    const sources = [MODULE, ...EDITS.map(([from, to]) => MODULE.replaceAll(from, to))];
    const files = sources.map((source, i): [string, string] => {
      fs.writeFileSync(path.join(folder, `${i}.ts`), source);
      return [String(i), path.join(folder, `${i}.ts`)];
    });
    all = readApi(REPOSITORY, new Map(files));
  });
  afterAll(() => fs.rmSync(folder, { recursive: true }));

  function version(index: number): Api {
    const of = <T>(table: { readonly [key: string]: T }): Record<string, T> =>
      Object.fromEntries(
        Object.entries(table).flatMap(([key, value]) =>
          key.startsWith(`${index} `) ? [[key.split(" ")[1], value]] : [],
        ),
      );
    return { values: of(all.values), exportedTypes: of(all.exportedTypes), types: all.types };
  }

  test.each(EDITS.map(([from, to, complaint], i) => ({ from, to, complaint, index: i + 1 })))(
    "with $to for $from gives $complaint",
    ({ from, complaint, index }) => {
      expect(MODULE).toContain(from);
      const changes = breakingChanges(version(0), version(index));
      if (complaint === null) expect(changes).toEqual([]);
      else expect(changes.join("\n")).toContain(complaint);
    },
  );
});

test.each<[Cli, string[]]>([
  [{ run: { "--seed": { type: "string" }, "--new": { type: "boolean" } }, added: {} }, []],
  [{}, ["seedbed run: removed"]],
  [{ run: {} }, ["seedbed run --seed: removed"]],
  [{ run: { "--seed": { type: "boolean" } } }, ["seedbed run --seed: string became boolean"]],
  [{ run: { "--seed": { type: "string", choices: ["1"] } } }, ["seedbed run --seed: fewer choices"]],
  [
    { run: { "--seed": { type: "string" }, "#1": { type: "string", isRequired: true } } },
    ["seedbed run #1: required now"],
  ],
])("the command line %j gives %j", (now, changes) => {
  expect(breakingCliChanges({ run: { "--seed": { type: "string" } } }, now)).toEqual(changes);
});
