/** Reads and writes schedule.tsv: when each test file runs, and what it costs. CONTRIBUTING.md describes the columns. */
import * as fs from "node:fs";
import * as path from "node:path";

export type Entry = {
  readonly file: string;
  readonly when: "push" | "part" | "deferred";
  /** The duration of the whole file. */
  readonly seconds: number;
  /** What a machine may lack, as SEEDBED_TEST_MAY_LACK names it. The file then skips tests. */
  readonly needs: readonly string[];
  /** Only for "part": the tests whose full names contain one of `names` run on each push, and take `partSeconds`. */
  readonly partSeconds: number;
  readonly names: readonly string[];
};

export type Shard = { readonly index: number; readonly count: number };

const FILE = path.join(import.meta.dirname, "schedule.tsv");
const HEADER = "file\twhen\tseconds\tneeds\tpart seconds\tnames";

export function readSchedule(): Entry[] {
  return parseSchedule(fs.readFileSync(FILE, "utf8"));
}

export function writeSchedule(entries: readonly Entry[]): void {
  fs.writeFileSync(FILE, formatSchedule(entries));
}

export function parseSchedule(text: string): Entry[] {
  const rows = text.split(/[\r\n]+/).filter((row) => row.trim() !== "");
  return rows.slice(1).map((row) => {
    const [file = "", when, seconds, needs = "", partSeconds, ...names] = row.trim().split("\t");
    const problem = (what: string): Error => new Error(`schedule.tsv: ${file}: ${what}.`);
    if (when !== "push" && when !== "part" && when !== "deferred") throw problem("expected push, part or deferred");
    const costs = when === "part" ? [seconds, partSeconds] : [seconds];
    if (!costs.every((cost) => Number(cost) > 0)) throw problem("expected a cost in seconds");
    if ((when === "part") !== names.length > 0 || names.includes(""))
      throw problem("a part, and only a part, has names");
    if (when !== "push" && !file.endsWith(".long.test.ts")) throw problem("quick tests run on each push");
    const numbers = { seconds: Number(seconds), partSeconds: Number(partSeconds ?? 0) };
    return { file, when, ...numbers, needs: needs.split(" ").filter(Boolean), names };
  });
}

export function formatSchedule(entries: readonly Entry[]): string {
  const rows = entries.map(({ file, when, seconds, needs, partSeconds, names }) =>
    [file, when, seconds, needs.join(" "), partSeconds || "", ...names].join("\t").trimEnd(),
  );
  return `${[HEADER, ...rows.sort()].join("\n")}\n`;
}

export function secondsOnPush({ when, seconds, partSeconds }: Entry): number {
  return { push: seconds, part: partSeconds, deferred: 0 }[when];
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
