/**
 * The options of a simulated disk: its geometry and the latencies of its operations.
 *
 * The defaults model a small cloud SSD, where writes only reach the page cache and syncs are the expensive operation.
 * They lie between those of FoundationDB (5,000 operations/s, 50 MB/s) and turmoil (50 us to 5 ms).
 */
import { scale } from "../hash.ts";
import type { Consumer, Kernel } from "../kernel.ts";
import { PURPOSE } from "../kernel.ts";

/**
 * A distribution of latencies. Most are uniform from `minUs` to `maxUs`. A share of `tailPerMillion` is instead uniform
 * from `maxUs` to `tailMaxUs`.
 */
export type LatencyRange = {
  readonly minUs: number;
  readonly maxUs: number;
  readonly tailPerMillion: number;
  readonly tailMaxUs: number;
};

export type DiskOptions = {
  /** The unit of a device write: a power of two from 16 to 4096. Eight sectors make a cache page. */
  readonly sectorBytes: number;
  /** Writes beyond this total fail with ENOSPC. Default: 256 MiB. */
  readonly capacityBytes: number;
  /** The latency of a read. Default: mostly 20 to 200 µs. */
  readonly read: LatencyRange;
  /** The latency of a write to the cache. Default: mostly 2 to 20 µs. */
  readonly write: LatencyRange;
  /** The latency of a sync. Default: mostly 0.2 to 2 ms. */
  readonly sync: LatencyRange;
  /** The latency of other calls, such as `open` and `rename`. Default: mostly 5 to 50 µs. */
  readonly metadata: LatencyRange;
  /** The transfer rate of reads and writes; 0 is unlimited. */
  readonly bytesPerUs: number;
  /**
   * The share of changed, unsynced sectors that a power loss tears even without a `disk-torn` fault. With 0, only that
   * fault tears sectors. Default: 100,000.
   */
  readonly tearPerMillion: number;
  /**
   * If true, a successful `sync` or `syncDir` also makes earlier creations, renames and deletions durable, as the
   * journal of ext4 does. Guest programs get a weaker guarantee (docs/simulation/disk.md#guests). Default: false.
   */
  readonly syncCommitsNames?: boolean;
};

export const DEFAULT_DISK_OPTIONS: DiskOptions = {
  sectorBytes: 512,
  capacityBytes: 256 * 1024 * 1024,
  read: { minUs: 20, maxUs: 200, tailPerMillion: 1_000, tailMaxUs: 5_000 },
  write: { minUs: 2, maxUs: 20, tailPerMillion: 1_000, tailMaxUs: 1_000 },
  sync: { minUs: 200, maxUs: 2_000, tailPerMillion: 10_000, tailMaxUs: 20_000 },
  metadata: { minUs: 5, maxUs: 50, tailPerMillion: 1_000, tailMaxUs: 1_000 },
  bytesPerUs: 200,
  tearPerMillion: 100_000,
  syncCommitsNames: false,
};

/** Disk options with constant latencies: each kind of operation takes the middle of its default range. */
export const STEADY_DISK: Partial<DiskOptions> = {
  read: steady(DEFAULT_DISK_OPTIONS.read),
  write: steady(DEFAULT_DISK_OPTIONS.write),
  sync: steady(DEFAULT_DISK_OPTIONS.sync),
  metadata: steady(DEFAULT_DISK_OPTIONS.metadata),
};

function steady({ minUs, maxUs }: LatencyRange): LatencyRange {
  const us = (minUs + maxUs) >> 1;
  return { minUs: us, maxUs: us, tailPerMillion: 0, tailMaxUs: us };
}

export const SECTORS_PER_PAGE = 8;

/** Returns the disk options with defaults filled in. Throws a RangeError that names any invalid option. */
export function diskOptions(given: Partial<DiskOptions>): DiskOptions {
  const options = { ...DEFAULT_DISK_OPTIONS, ...given };
  const { sectorBytes, capacityBytes } = options;
  if (
    !Number.isInteger(sectorBytes) ||
    sectorBytes < 16 ||
    sectorBytes > 4096 ||
    (sectorBytes & (sectorBytes - 1)) !== 0
  ) {
    throw new RangeError(`disk option sectorBytes: ${sectorBytes} is not a power of two from 16 to 4096`);
  }
  requireCount("capacityBytes", capacityBytes);
  requireCount("bytesPerUs", options.bytesPerUs);
  requireCount("tearPerMillion", options.tearPerMillion);
  if (typeof (options.syncCommitsNames ?? false) !== "boolean")
    throw new RangeError(`disk option syncCommitsNames: ${options.syncCommitsNames} is not true or false`);
  for (const name of ["read", "write", "sync", "metadata"] as const) {
    const range = options[name];
    if (range.minUs < 1)
      throw new RangeError(`disk option ${name}.minUs: ${range.minUs} is below 1: operations would tie`);
    for (const part of ["minUs", "maxUs", "tailPerMillion", "tailMaxUs"] as const)
      requireCount(`${name}.${part}`, range[part]);
    if (range.maxUs < range.minUs || range.tailMaxUs < range.maxUs) {
      throw new RangeError(`disk option ${name}: minUs <= maxUs <= tailMaxUs does not hold`);
    }
  }
  return options;
}

function requireCount(name: string, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new RangeError(`disk option ${name}: ${value} is not an integer of at least 0`);
  }
}

/** Draws the latency of a disk operation from `range`. The draw is keyed by the operation's ordinal. */
export function drawLatencyUs(kernel: Kernel, consumer: Consumer, ordinal: number, range: LatencyRange): number {
  const bits = kernel.outcome(consumer, ordinal, PURPOSE.diskLatency);
  if (range.tailPerMillion > 0 && kernel.chance(range.tailPerMillion, consumer, ordinal, PURPOSE.diskLatencyTail)) {
    return range.maxUs + scale(bits, range.tailMaxUs - range.maxUs + 1);
  }
  return range.minUs + scale(bits, range.maxUs - range.minUs + 1);
}
