/** Chooses the next compaction. */
import { compareKeys } from "../bytes.ts";
import { successorOf } from "../keys.ts";
import { LEVELS, type Tuning } from "../options.ts";
import type { Table } from "../table/table.ts";
import { affectedBy, bytesOf, type Levels, overlapping, type Version } from "../version.ts";

export type Compaction = {
  /** `move` puts the input into the level as it is, and `drop` discards it. */
  readonly action: "rewrite" | "move" | "drop";
  /** The input, as lists of tables that do not overlap. */
  readonly runs: Levels;
  /** Of the output. */
  readonly level: number;
};

/** Null if the tree is in shape. */
export function pickCompaction(version: Version, tuning: Tuning, oldestSnapshot: number): Compaction | null {
  return pickDrop(version, oldestSnapshot) ?? pickSweep(version, tuning, oldestSnapshot) ?? pickBySize(version, tuning);
}

/** Tables whose entries a range delete hides from all readers. */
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

/** With too many range deletes, a table that the oldest one affects is rewritten in its level. */
export function pickSweep(version: Version, tuning: Tuning, oldestSnapshot: number): Compaction | null {
  const { all } = version.rangeDeletes;
  if (all.length <= tuning.rangeDeletes || all[0]!.sequence > oldestSnapshot) return null;
  const table = affectedBy(version.runs, all[0]!)[0]!;
  return { action: "rewrite", runs: [[table]], level: version.levels.findIndex((level) => level.includes(table)) };
}

/** Pushes down from the level that exceeds its target the most. The last level has no target. */
function pickBySize({ levels }: Version, tuning: Tuning): Compaction | null {
  let fullest = 0;
  let fill = levels[0]!.length / tuning.level0Tables;
  for (let level = 1, target = tuning.level1Bytes; level < LEVELS - 1; level++, target *= tuning.levelRatio) {
    const levelFill = bytesOf(levels[level]!) / target;
    if (levelFill > fill) [fullest, fill] = [level, levelFill];
  }
  if (fill < 1) return null;
  const tables = fullest === 0 ? levels[0]! : [cheapest(levels[fullest]!, levels[fullest + 1]!)];
  const compaction = pushDown(levels, fullest, tables);
  return compaction.runs.flat().length === 1 ? { ...compaction, action: "move" } : compaction;
}

/** The table that makes a compaction rewrite the fewest bytes of the next level for each of its own. */
function cheapest(tables: readonly Table[], next: readonly Table[]): Table {
  const costs = tables.map((table) => bytesOf(below([table], next)) / table.info.bytes);
  return tables[costs.indexOf(costs.reduce((a, b) => Math.min(a, b)))]!;
}

/** Merges tables of a level into the next one. From level 0, they must be all of its tables. */
export function pushDown(levels: Levels, level: number, tables: readonly Table[]): Compaction {
  const upper = level === 0 ? tables.map((table) => [table]) : [tables];
  return { action: "rewrite", runs: [...upper, below(tables, levels[level + 1]!)], level: level + 1 };
}

/** The tables of `next` between the smallest and the greatest key of `tables`. */
function below(tables: readonly Table[], next: readonly Table[]): Table[] {
  const start = tables.map(({ info }) => info.firstKey).sort(compareKeys)[0]!;
  const last = tables.map(({ info }) => info.lastKey).sort(compareKeys)[tables.length - 1]!;
  return overlapping(next, { start, end: successorOf(last) });
}
