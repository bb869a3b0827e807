/**
 * Reads and writes schedule.tsv: when each test file runs, and what it costs. tests/README.md describes the columns.
 */
import * as fs from "node:fs";
import * as path from "node:path";

/**
 * The number of turns in one round of the rotation. It is prime, so that pushes with a constant number of commits also
 * reach every turn, unless that number is a multiple of it.
 */
export const TURN_COUNT = 11;

export type Entry = {
  readonly file: string;
  /** On every push, on the pushes of its turn, or only with `--all`. */
  readonly when: "push" | "turn" | "deferred";
  /** The turn of a rotating file, counted from 0. Null until one is assigned, and for all other files. */
  readonly turn: number | null;
  /** The duration of the whole file. */
  readonly seconds: number;
  /** What a machine may lack, as SEEDBED_TEST_MAY_LACK names it. The file then skips tests. */
  readonly needs: readonly string[];
  /** The files and folders whose change makes a push run this file outside its turn. */
  readonly inputs: readonly string[];
  /** With `names`, a push runs only the tests whose full names contain one of them, which take `partSeconds`. */
  readonly partSeconds: number;
  readonly names: readonly string[];
};

export type Shard = { readonly index: number; readonly count: number };

const FILE = path.join(import.meta.dirname, "schedule.tsv");
const HEADER = "file\twhen\tseconds\tneeds\tinputs\tpart seconds\tnames";

export function readSchedule(): Entry[] {
  return parseSchedule(fs.readFileSync(FILE, "utf8"));
}

export function writeSchedule(entries: readonly Entry[]): void {
  fs.writeFileSync(FILE, formatSchedule(entries));
}

export function parseSchedule(text: string): Entry[] {
  const rows = text.split(/[\r\n]+/).filter((row) => row.trim() !== "");
  return rows.slice(1).map((row) => {
    const [file = "", timing = "", seconds, needs = "", inputs = "", partSeconds, ...names] = row.trim().split("\t");
    const problem = (what: string): Error => new Error(`schedule.tsv: ${file}: ${what}.`);
    const numbered = /^turn (\d+)$/.exec(timing);
    const when = numbered === null ? timing : "turn";
    const turn = numbered === null ? null : Number(numbered[1]);
    if (turn !== null && turn >= TURN_COUNT) throw problem(`expected a turn from 0 to ${TURN_COUNT - 1}`);
    if (when !== "push" && when !== "turn" && when !== "deferred") throw problem("expected push, turn or deferred");
    const costs = names.length > 0 ? [seconds, partSeconds] : [seconds];
    if (!costs.every((cost) => Number(cost) > 0)) throw problem("expected a cost in seconds");
    if ((partSeconds !== undefined && names.length === 0) || names.includes("")) throw problem("a part has names");
    if (when === "deferred" && names.length > 0) throw problem("a deferred file has no part");
    if (Number(partSeconds) > Number(seconds)) throw problem("a part cannot cost more than its file");
    if ((when !== "push" || names.length > 0) && !isLong(file)) throw problem("quick tests run on each push");
    if (when === "push" && inputs !== "") throw problem("a fixed file has no inputs");
    const wordsOf = (text: string): string[] => text.split(" ").filter(Boolean);
    const numbers = { seconds: Number(seconds), partSeconds: Number(partSeconds ?? 0) };
    return { file, when, turn, ...numbers, needs: wordsOf(needs), inputs: wordsOf(inputs), names };
  });
}

export function formatSchedule(entries: readonly Entry[]): string {
  const rows = entries.map(({ file, when, turn, seconds, needs, inputs, partSeconds, names }) => {
    const timing = turn === null ? when : `turn ${turn}`;
    return [file, timing, seconds, needs.join(" "), inputs.join(" "), partSeconds || "", ...names].join("\t").trimEnd();
  });
  return `${[HEADER, ...rows.sort()].join("\n")}\n`;
}

export function isLong(file: string): boolean {
  return file.endsWith(".long.test.ts");
}

/** What the file costs in a push that runs it. */
export function secondsOnPush({ seconds, partSeconds, names }: Entry): number {
  return names.length > 0 ? partSeconds : seconds;
}

/** Deals out the items, the most costly first, each to the shard that has the least so far. */
export function shardOf<T>(items: readonly T[], costOf: (item: T) => number, { index, count }: Shard): T[] {
  const loads: number[] = Array(count).fill(0);
  return items
    .toSorted((a, b) => costOf(b) - costOf(a))
    .filter((item) => {
      const lightest = loads.indexOf(Math.min(...loads));
      loads[lightest]! += costOf(item);
      return lightest === index;
    });
}
