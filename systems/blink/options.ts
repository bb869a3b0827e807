/** The options and limits of a database. */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { invalid } from "../storage/arguments.ts";

export type BlinkOptions = {
  /** Size in bytes of the cache for pages and recent deltas. Default: 32 MiB. */
  readonly cacheBytes?: number;
  /** A page splits above this size, and merges with a neighbour below a quarter of it. Default: 4 KiB. */
  readonly pageBytes?: number;
  /** A page with this many deltas is consolidated before it gets another. Default: 16. */
  readonly deltasMax?: number;
  /** The size of a log segment file, and the minimum number of log bytes between two checkpoints. Default: 4 MiB. */
  readonly segmentBytes?: number;
  /** The size of each buffered write to the log. Writers wait while two full buffers are queued. Default: 256 KiB. */
  readonly bufferBytes?: number;
  /** The cleaner keeps the log at this percentage of the size of all base pages. Default: 130. */
  readonly spacePercent?: number;
  /** A write without `sync` is flushed after this many milliseconds; 0 disables the automatic flush. Default: 500. */
  readonly flushEveryMs?: number;
  /**
   * If true, a write resolves only after it has been passed to the operating system, so it survives a crash of the
   * process. Set it to false for a bulk load, to save a system call for each write. Default: true.
   */
  readonly writeThrough?: boolean;
  /**
   * For tests: the chance, per million, that a page access or a step of a split or merge sleeps briefly. Default: 0.
   */
  readonly yieldPerMillion?: number;
};

export type Settings = Required<BlinkOptions>;

const KIB = 1024;
const MIB = 1024 * KIB;

export type Limits = {
  /** Maximum size in bytes of a key, and of a tree's name. */
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly batchWrites: number;
  /** Maximum total size of the keys and values in one batch. */
  readonly batchBytes: number;
  /** Maximum total size of all writes that have been called but have not resolved yet. */
  readonly waitingBytes: number;
  readonly subscribers: number;
};

export const LIMITS: Limits = {
  keyBytes: 4 * KIB,
  valueBytes: 16 * MIB,
  batchWrites: 100_000,
  batchBytes: 64 * MIB,
  waitingBytes: 256 * MIB,
  subscribers: 1024,
};

type Integers = Omit<Settings, "writeThrough">;

const RANGES: { readonly [Name in keyof Integers]: readonly [initial: number, min: number, max: number] } = {
  cacheBytes: [32 * MIB, 256, 2047 * MIB],
  pageBytes: [4 * KIB, 32, MIB],
  deltasMax: [16, 1, 1000],
  segmentBytes: [4 * MIB, 128, 1024 * MIB],
  bufferBytes: [256 * KIB, 32, 64 * MIB],
  spacePercent: [130, 120, 1000],
  flushEveryMs: [500, 0, 3_600_000],
  yieldPerMillion: [0, 0, 900_000],
};

export function checkInteger(name: string, value: number, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(`${name} must be an integer from ${min} to ${max}, not ${String(value)}.`);
}

export function settingsOf(options: BlinkOptions): Settings {
  if (typeof options !== "object" || options === null) throw invalid("The options must be an object.");
  refuseUnknown("The store", options, { defaults: RANGES, names: "writeThrough" }, invalid);
  const { writeThrough = true } = options;
  if (typeof writeThrough !== "boolean") throw invalid(`writeThrough must be a boolean, not ${String(writeThrough)}.`);
  const entries = Object.entries(RANGES).map(([name, [initial, min, max]]) => [
    name,
    checkInteger(name, options[name as keyof Integers] ?? initial, min, max),
  ]);
  return { ...(Object.fromEntries(entries) as Integers), writeThrough };
}
