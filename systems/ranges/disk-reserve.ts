/**
 * Keeps a reserve of free space on a disk that reports it. A write that is stuck in the Raft log would block reads of
 * its keys, and the lease extension behind it. So a request that adds data is rejected before it takes any latch.
 */
import type { Disk } from "../../sim/host.ts";
import { hasRoom, RESERVE_BYTES } from "../kit/files.ts";
import type { Descriptor } from "./descriptor.ts";
import { RetryError } from "./errors.ts";

/**
 * A range with at least this many members needs no disk reserve: a leader whose disk is full loses leadership, and the
 * other members continue.
 */
const MEMBERS_FOR_FAILOVER = 3;

export class DiskReserve {
  readonly #disk: Disk;
  /** Total size of the admitted requests that may not be on disk yet. */
  #admittedBytes = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  isKeptFor({ members }: Descriptor): boolean {
    return this.#disk.freeBytes !== undefined && members.length < MEMBERS_FOR_FAILOVER;
  }

  /** True if there is enough free disk space for background work, which may use half of the reserve. */
  get allowsBackgroundWork(): boolean {
    return hasRoom(this.#disk, RESERVE_BYTES / 2);
  }

  /**
   * Runs `work` for a request that adds data, or rejects with RetryError if only the disk's reserve is left. The last
   * admitted request uses at most half of the reserve.
   */
  async admit<T>(bytes: number, work: () => Promise<T>): Promise<T> {
    if (!hasRoom(this.#disk, RESERVE_BYTES + this.#admittedBytes)) throw new RetryError("The disk is full.");
    this.#admittedBytes += bytes;
    try {
      return await work();
    } finally {
      this.#admittedBytes -= bytes;
    }
  }
}
