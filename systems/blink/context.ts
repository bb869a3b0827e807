/** The state and helpers that all parts of an open B-link database share. */
import type { Host } from "../../sim/host.ts";
import { crc32OfRange } from "../kit/checksum.ts";
import type { InvariantHost } from "../storage/invariant.ts";
import { Slab } from "../storage/slab.ts";
import type { Settings } from "./options.ts";

/** The parts of a `Host` that the database uses. */
export type BlinkHost = Pick<Host, "disk" | "timers" | "random" | "channel" | "mark" | "sometimes"> & InvariantHost;

/** A CRC-32 implementation, which must return the same results as `crc32OfRange`. */
export type Crc32 = (bytes: Uint8Array, start: number, end: number, before: number) => number;

/**
 * The names of rarely executed code paths. Each is reported as a mark, which can trigger a fault, and as a
 * `host.sometimes` condition. Only the engine's own scenarios require campaigns to reach them.
 */
export const PATHS = [
  "split",
  "split-index",
  "split-many",
  "grow",
  "shrink",
  "unlink",
  "merge",
  "merge-index",
  "merge-abandoned",
  "move-right",
  "helped",
  "restart",
  "stale-rewrite",
  "stale-target",
  "page-reused",
  "read-overtaken",
  "read-consolidates",
  "clean",
  "checkpoint",
  "segment-deleted",
  "stall",
  "torn-tail",
  "torn-watermark",
  "recovered-split",
] as const;

const SCRATCH_BYTES = 65_536;
const YIELD_US_MAX = 200;
/** Maximum length of an occasional long yield: enough for a whole checkpoint to finish meanwhile. */
const LONG_YIELD_US_MAX = 15_000;

export class Context {
  readonly host: BlinkHost;
  readonly directory: string;
  readonly settings: Settings;
  /** An allocator for short-lived records and pages. */
  readonly scratch: Slab = new Slab(SCRATCH_BYTES);
  readonly #crc32: Crc32;

  constructor(host: BlinkHost, directory: string, settings: Settings, crc32: Crc32 = crc32OfRange) {
    this.host = host;
    this.directory = directory;
    this.settings = settings;
    this.#crc32 = crc32;
  }

  reached(path: (typeof PATHS)[number]): void {
    this.host.mark(`blink.${path}`);
    this.host.sometimes(true, `blink.${path}`);
  }

  pathOf(name: string): string {
    return this.directory === "/" ? `/${name}` : `${this.directory}/${name}`;
  }

  /**
   * Returns the CRC-32 of a record or file, starting from `seed`. It skips the first four bytes, which hold the
   * checksum.
   */
  checksum(bytes: Uint8Array, seed: number): number {
    return this.#crc32(bytes, 4, bytes.length, seed);
  }

  shouldYield(): boolean {
    return this.settings.yieldPerMillion > 0 && this.host.random.chance(this.settings.yieldPerMillion);
  }

  /** Sleeps for a random time so that other operations can interleave here, as other threads would. */
  sleep(): Promise<void> {
    const { timers, random } = this.host;
    return timers.sleep(random.below(random.chance(15_000) ? LONG_YIELD_US_MAX : YIELD_US_MAX));
  }
}
