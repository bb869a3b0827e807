/** Chooses the next compaction. */
import { compareKeys } from "../bytes.ts";
import { successorOf } from "../keys.ts";
import { LEVELS, type Tuning } from "../options.ts";
import type { Table } from "../table/table.ts";
import { affectedBy, bytesOf, type Levels, overlapping, type Version } from "../version.ts";

export type Compaction = {
  /** `rewrite` merges the input into new tables, `move` reassigns it to `level` unchanged, and `drop` discards it. */
  readonly action: "rewrite" | "move" | "drop";
  /** The input tables, as sorted runs. The tables within one run do not overlap. */
  readonly runs: Levels;
  /** The level that receives the output tables. */
  readonly level: number;
};

/** Returns the next compaction to run, or null if none is needed. */
export function pickCompaction(version: Version, tuning: Tuning, oldestSnapshot: number): Compaction | null {
  return pickDrop(version, oldestSnapshot) ?? pickSweep(version, tuning, oldestSnapshot) ?? pickBySize(version, tuning);
}

/** Returns a compaction that drops the tables that a range delete hides completely from all readers, or null. */
function pickDrop({ runs, rangeDeletes }: Version, oldestSnapshot: number): Compaction | null {
  for (const range of rangeDeletes.all) {
    if (range.sequence > oldestSnapshot) break;
    const hidden = affectedBy(runs, range).filter(
      ({ info }) =>
        info.sequenceMax < range.sequence &&
        compareKeys(info.firstKey, range.start) >= 0 &&
        compareKeys(info.lastKey, range.end) < 0,
    );
    if (hidden.length > 0) return { action: "drop", runs: hidden.map((table) => [table]), level: 0 };
  }
  return null;
}

/**
 * If too many range deletes are pending, returns a compaction that rewrites, in its own level, one table affected by
 * the oldest. Returns null otherwise, or if a snapshot predates that range delete.
 */
export function pickSweep(version: Version, tuning: Tuning, oldestSnapshot: number): Compaction | null {
  const { all } = version.rangeDeletes;
  if (all.length <= tuning.rangeDeletes || all[0]!.sequence > oldestSnapshot) return null;
  const table = affectedBy(version.runs, all[0]!)[0]!;
  return { action: "rewrite", runs: [[table]], level: version.levels.findIndex((level) => level.includes(table)) };
}

/**
 * Returns a compaction from the level that is fullest relative to its target size, or null if all are below their
 * targets. The last level has no target.
 */
function pickBySize({ levels }: Version, tuning: Tuning): Compaction | null {
  let fullest = 0;
  let fill = levels[0]!.length / tuning.level0Tables;
  for (let level = 1, target = tuning.level1Bytes; level < LEVELS - 1; level++, target *= tuning.levelRatio) {
    const levelFill = bytesOf(levels[level]!) / target;
    if (levelFill > fill) {
      fullest = level;
      fill = levelFill;
    }
  }
  if (fill < 1) return null;
  const tables = fullest === 0 ? levels[0]! : [cheapest(levels[fullest]!, levels[fullest + 1]!)];
  const compaction = pushDown(levels, fullest, tables);
  return compaction.runs.flat().length === 1 ? { ...compaction, action: "move" } : compaction;
}

/** Returns the table with the lowest ratio of overlapping bytes in the next level to its own size. */
function cheapest(tables: readonly Table[], next: readonly Table[]): Table {
  const costs = tables.map((table) => bytesOf(below([table], next)) / table.info.bytes);
  return tables[costs.indexOf(costs.reduce((a, b) => Math.min(a, b)))]!;
}

/** Returns a compaction that merges `tables` into the next level. For level 0, `tables` must be the whole level. */
export function pushDown(levels: Levels, level: number, tables: readonly Table[]): Compaction {
  const upper = level === 0 ? tables.map((table) => [table]) : [tables];
  return { action: "rewrite", runs: [...upper, below(tables, levels[level + 1]!)], level: level + 1 };
}

/** Returns the tables of `next` that overlap the key range spanned by `tables`. */
function below(tables: readonly Table[], next: readonly Table[]): Table[] {
  const start = tables.map(({ info }) => info.firstKey).sort(compareKeys)[0]!;
  const last = tables.map(({ info }) => info.lastKey).sort(compareKeys)[tables.length - 1]!;
  return overlapping(next, { start, end: successorOf(last) });
}
