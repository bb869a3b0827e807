/**
 * The specifications of the repository as data: which configurations there are, with the counts they must have
 * (expected.json), and which changes must be rejected (mutants.json).
 *
 * `size` says where a configuration is checked: "tiny" by the tests in this folder, "small" (under 30 s) by
 * tla/larger.long.test.ts, and "large" (under 5 min) by that test in the soak, and in `npm run test:tla`.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { type CheckResult, checkSpecification } from "../index.ts";

export type SpecEntry = {
  /** Path of the specification below tla/specs, without extension. */
  readonly spec: string;
  /** Name of the configuration next to it. */
  readonly config: string;
  readonly size: "tiny" | "small" | "large";
  readonly verdict: "held" | "failed";
  readonly distinct: number;
  readonly total: number;
  readonly depth: number;
  /** Go on after violations. */
  readonly continue?: boolean;
};
export type SpecMutant = {
  readonly spec: string;
  readonly config: string;
  /** The module that is changed, below tla/specs, and the text that is replaced; it must occur exactly once. */
  readonly file: string;
  readonly from: string;
  readonly to: string;
  /** The invariant or property that must be violated. */
  readonly rejectedBy: string;
  /** It takes seconds to be rejected: only `npm run test:long` waits for that. */
  readonly isLong?: true;
};

const folder: string = fileURLToPath(new URL("./", import.meta.url));
export const expectations: readonly SpecEntry[] = readJson("expected.json") as SpecEntry[];
export const mutants: readonly SpecMutant[] = readJson("mutants.json") as SpecMutant[];

/** The entries of the file of this name in each system's folder. */
function readJson(name: string): unknown[] {
  const files = readdirSync(folder).map((system) => join(folder, system, name));
  return files.filter((file) => existsSync(file)).flatMap((file) => JSON.parse(readFileSync(file, "utf8")));
}

/** Modules are found in every folder of specifications: an implementation and what it refines may lie apart. */
function textOf(name: string): { readonly file: string; readonly text: string } | undefined {
  for (const room of readdirSync(folder)) {
    const file = `${room}/${name}.tla`;
    if (existsSync(join(folder, file))) return { file, text: readFileSync(join(folder, file), "utf8") };
  }
  return undefined;
}

function check(spec: string, config: string, isContinued: boolean, mutate: (file: string, text: string) => string) {
  const room = spec.slice(0, spec.lastIndexOf("/"));
  return checkSpecification({
    load: (name) => {
      const found = textOf(name);
      return found && mutate(found.file, found.text);
    },
    spec: spec.slice(room.length + 1),
    config: readFileSync(join(folder, room, config), "utf8"),
    configName: config,
    continueAfterViolation: isContinued,
  });
}

export function checkEntry(entry: SpecEntry): CheckResult {
  return check(entry.spec, entry.config, entry.continue ?? false, (_file, text) => text);
}

/** Throws if the text to replace is not there exactly once: then the mutant says nothing. */
export function checkMutant({ spec, config, file, from, to }: SpecMutant): CheckResult {
  let isApplied = false;
  const result = check(spec, config, false, (name, text) => {
    if (name !== file) return text;
    if (text.split(from).length !== 2) throw new Error(`${file}: expected exactly one ${JSON.stringify(from)}`);
    isApplied = true;
    return text.replace(from, () => to);
  });
  if (!isApplied) throw new Error(`${file} is not a part of ${spec}`);
  return result;
}

export function testMutants(some: readonly SpecMutant[]): void {
  it.each(some)("$file without $from is rejected by $rejectedBy", (mutant) => {
    const { violations } = checkMutant(mutant);
    expect(violations.map(({ name }) => name)).toEqual([mutant.rejectedBy]);
    expect(violations[0]!.counterexample!.states.length).toBeGreaterThan(1);
  });
}

/** A search that generates more states is a long test. */
const QUICK_STATES_MAX = 3_000;

/** A test for each specification at tiny bounds, of the quick ones or of the others. */
export function testTinyBounds({ isLong }: { readonly isLong: boolean }): void {
  const entries = expectations.filter(({ size, total }) => size === "tiny" && total > QUICK_STATES_MAX === isLong);
  it.each(entries)("$spec with $config has the counts on record", (entry) => {
    const { verdict, distinct, total, depth, notChecked } = checkEntry(entry);
    expect({ ...entry, verdict, distinct, total, depth }).toEqual(entry);
    expect(notChecked).toEqual([]);
  });
}
