/** A version: the tables and range deletes of the tree at one moment. It never changes. */
import { compareKeys, countLeading } from "./bytes.ts";
import type { RangeDelete, RangeDeletes } from "./range-deletes.ts";
import type { Table } from "./table/table.ts";

/**
 * The tables of each level. Level 0 is ordered newest first, and may overlap; other levels are in ascending key order.
 */
export type Levels = readonly (readonly Table[])[];

export class Version {
  readonly levels: Levels;
  /** The sorted runs, newest first: each table of level 0 on its own, then each deeper level that is not empty. */
  readonly runs: Levels;
  readonly rangeDeletes: RangeDeletes;
  readonly #onUnused: (table: Table) => void;
  #users = 1;

  /** The creator holds the first reference. `onUnused` is called for each table that no version contains any more. */
  constructor(levels: Levels, rangeDeletes: RangeDeletes, onUnused: (table: Table) => void) {
    this.levels = levels;
    this.runs = runsOf(levels);
    this.rangeDeletes = rangeDeletes;
    this.#onUnused = onUnused;
    for (const table of levels.flat()) table.versions += 1;
  }

  retain(): void {
    this.#users += 1;
  }

  release(): void {
    if (--this.#users > 0) return;
    for (const table of this.levels.flat()) if (--table.versions === 0) this.#onUnused(table);
  }
}

export function runsOf(levels: Levels): Levels {
  return [...levels[0]!.map((table) => [table]), ...levels.slice(1).filter((level) => level.length > 0)];
}

export function bytesOf(tables: readonly Table[]): number {
  return tables.reduce((sum, { info }) => sum + info.bytes, 0);
}

/** The position of the first table in a run whose last key is not smaller than `key`. */
export function firstReaching(run: readonly Table[], key: Uint8Array): number {
  return countLeading(run, ({ info }) => compareKeys(info.lastKey, key) < 0);
}

/** The tables of a run that overlap the keys from `start` up to `end`, which is excluded. */
export function overlapping(run: readonly Table[], { start, end }: Pick<RangeDelete, "start" | "end">): Table[] {
  const count = countLeading(run, ({ info }) => compareKeys(info.firstKey, end) < 0);
  return run.slice(firstReaching(run, start), count);
}

/** Returns the tables that may hold entries hidden by this range delete. If there are none, it can be discarded. */
export function affectedBy(runs: Levels, range: RangeDelete): Table[] {
  return runs
    .flatMap((run) => overlapping(run, range))
    .filter(({ info }) => info.sequenceMin < range.sequence && info.sweptSequence < range.sequence);
}
