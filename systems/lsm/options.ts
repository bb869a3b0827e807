/** Options, their defaults, and the fixed limits. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { invalid } from "../storage/arguments.ts";
import type { FamilyOptions } from "./types.ts";

const KIB = 1_024;
const MIB = 1_048_576;

export const KEY_BYTES_MAX: number = 8 * KIB;
export const VALUE_BYTES_MAX: number = 16 * MIB;
export const BATCH_BYTES_MAX: number = 64 * MIB;
/** Maximum total size of the batches that are queued for the log. */
export const QUEUE_BYTES_MAX: number = 256 * MIB;
export const QUEUE_BATCHES_MAX = 1_000_000;
/**
 * Maximum number of range deletes not yet applied to all tables. A range delete cannot be applied while an older
 * snapshot is open.
 */
export const RANGE_DELETES_MAX = 4_096;
export const FAMILIES_MAX = 255;
export const FAMILY_NAME_LENGTH_MAX = 255;
export const LEVELS = 7;
export const DEFAULT_FAMILY = "default";

export type Tuning = {
  /** Size in bytes of the block cache. Default: 32 MiB. */
  readonly cacheBytes: number;
  /** Memory for table indexes and Bloom filters. Default: 32 MiB, enough for about 11 million entries of 120 bytes. */
  readonly indexBytes: number;
  /** Maximum number of table files that stay open. Default: 500. */
  readonly openTables: number;
  /** A memtable is flushed when it reaches this size. At most three memtables exist at a time. Default: 8 MiB. */
  readonly memtableBytes: number;
  /** The target size of a data block in a table. Default: 2 KiB. */
  readonly blockBytes: number;
  /** A compaction starts a new table at this size. Default: 4 MiB. */
  readonly tableBytes: number;
  /** Bits per key in each table's Bloom filter; 0 disables the filters. Default: 10. */
  readonly bloomBitsPerKey: number;
  /** Level 0 is compacted at this many tables, and writes stall at three times as many. Default: 4. */
  readonly level0Tables: number;
  /** The target size of level 1. Default: 16 MiB. */
  readonly level1Bytes: number;
  /** The ratio of each level's target size to that of the level above, from level 2 on. Default: 10. */
  readonly levelRatio: number;
  /** When more range deletes than this are pending, tables are rewritten to apply them. Default: 128. */
  readonly rangeDeletes: number;
  /** Flushes and compactions yield to the event loop after this much input. Default: 128 KiB. */
  readonly sliceBytes: number;
};

export type LsmOptions = Partial<Tuning> & {
  /** Column families by name, including "default". Those that do not exist are created. */
  readonly families?: { readonly [name: string]: FamilyOptions };
  /**
   * If true, each synced write syncs the log twice, so that recovery cannot mistake media damage to the last synced
   * write for a write that a power loss interrupted. Default: false.
   */
  readonly paranoid?: boolean;
};

export type Settings = Tuning & Required<LsmOptions>;

const RANGES: { readonly [Name in keyof Tuning]: readonly [min: number, usual: number, max: number] } = {
  cacheBytes: [0, 32 * MIB, 2_047 * MIB],
  indexBytes: [0, 32 * MIB, 65_536 * MIB],
  openTables: [1, 500, 1_000_000],
  memtableBytes: [64, 8 * MIB, 256 * MIB],
  blockBytes: [16, 2 * KIB, MIB],
  tableBytes: [64, 4 * MIB, 256 * MIB],
  bloomBitsPerKey: [0, 10, 32],
  level0Tables: [1, 4, 32],
  level1Bytes: [64, 16 * MIB, 65_536 * MIB],
  levelRatio: [2, 10, 100],
  rangeDeletes: [1, 128, 512],
  sliceBytes: [16, 128 * KIB, 16 * MIB],
};

/** Checks the options and fills in the defaults. */
export function settingsOf(options: LsmOptions): Settings {
  if (typeof options !== "object" || options === null) throw invalid("The options must be an object.");
  const { families = {}, paranoid = false, ...given } = options;
  refuseUnknown("The store", options, { defaults: RANGES, names: "families paranoid" }, invalid);
  if (typeof paranoid !== "boolean") throw invalid("The option paranoid must be a boolean.");
  checkFamilies(families);
  const tuning = Object.entries(RANGES).map(([name, [min, usual, max]]) => {
    const value = given[name as keyof Tuning] ?? usual;
    if (!Number.isInteger(value) || value < min || value > max)
      throw invalid(`The option ${name} must be an integer from ${min} to ${max}.`);
    return [name, value];
  });
  return { ...(Object.fromEntries(tuning) as Tuning), families, paranoid };
}

function checkFamilies(families: Settings["families"]): void {
  if (typeof families !== "object" || families === null || Array.isArray(families))
    throw invalid("The option families must be an object with a property for each family.");
  for (const [name, family] of Object.entries(families)) {
    if (name.length === 0 || name.length > FAMILY_NAME_LENGTH_MAX)
      throw invalid(`The name of a family must have 1 to ${FAMILY_NAME_LENGTH_MAX} characters.`);
    if (typeof family !== "object" || family === null) throw invalid(`The family "${name}" must be an object.`);
    refuseUnknown(`The family "${name}"`, family, { names: "merge filter" }, invalid);
    for (const [option, value] of Object.entries(family)) {
      if (value !== undefined && typeof value !== "function")
        throw invalid(`The option ${option} of family "${name}" must be a function.`);
    }
  }
}
