/**
 * Keeps a reserve on a disk that reports its free space. A write that waits in the log blocks the reads of its keys, and
 * the lease's extension behind it. So a request that adds data is turned away before it takes any latch.
 */
import type { Disk } from "../../sim/host.ts";
import { hasRoom, RESERVE_BYTES } from "../kit/files.ts";
import type { Descriptor } from "./descriptor.ts";
import { RetryError } from "./errors.ts";

/** With this many members, a leader whose disk is full loses the lead, and the others go on without it. */
const MEMBERS_FOR_FAILOVER = 3;

export class Room {
  readonly #disk: Disk;
  /** Of the requests that were admitted and may not be on the disk yet. */
  #admittedBytes = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  isKeptFor({ members }: Descriptor): boolean {
    return this.#disk.freeBytes !== undefined && members.length < MEMBERS_FOR_FAILOVER;
  }

  /** Background work may use half of the reserve. */
  get allowsChores(): boolean {
    return hasRoom(this.#disk, RESERVE_BYTES / 2);
  }

  /** Rejects with RetryError once the reserve is reached. The last request that is admitted takes at most half of it. */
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
