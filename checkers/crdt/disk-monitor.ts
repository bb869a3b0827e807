/**
 * Compares what replicas say of their disks with what these hold: the durable bytes, read from outside at the very
 * moment. A power loss that would bring a difference to light need not come.
 *
 * Demanded of disks that were not harmed: whatever a replica has acknowledged, or counts as durable, is on its disk; an
 * update acknowledged with copies is on as many others; and a whole state on a disk is one that some replica had while
 * it contained exactly what the record names.
 */
import type { Violation } from "../monitor.ts";
import {
  type Contents,
  FOLDER,
  firstMissing,
  holds,
  describeContents,
  keyOfContents,
  nameOf,
  type UpdateId,
} from "./contents.ts";

export type DiskState = { readonly key: string; readonly holds: Contents; readonly state: string };

/** What a disk holds durably. */
export type DiskImage = { readonly holds: Contents; readonly states: readonly DiskState[] };

export class DiskMonitor {
  readonly violations: Violation[] = [];
  readonly #states: Set<string> = new Set();
  /** Stored states that were found in #states, which only grows. */
  readonly #found: WeakSet<DiskState> = new WeakSet();

  /**
   * Checks that the disk durably holds what the replica promised or relies on. `how` is the verb, such as
   * "acknowledged".
   */
  claimed(replica: string, how: string, claim: Contents, disk: DiskImage): void {
    const missing = firstMissing(disk.holds, claim);
    if (missing !== null)
      this.violations.push({
        message: `${replica} ${how} ${nameOf(missing)}, which its disk does not hold durably.`,
        about: [FOLDER],
      });
  }

  /**
   * Checks an update that was acknowledged with this many copies. `others` has the other replicas' disks, null if
   * damaged.
   */
  copied(replica: string, id: UpdateId, copies: number, others: readonly (DiskImage | null)[]): void {
    const count = others.filter((disk) => disk === null || holds(disk.holds, id)).length;
    if (count >= copies) return;
    const found = `${count} other ${count === 1 ? "disk holds" : "disks hold"} it durably`;
    this.violations.push({ message: `${replica} acknowledged ${nameOf(id)} with ${copies} copies, but ${found}.` });
  }

  /** A replica has this state in memory. */
  reached(state: DiskState): void {
    this.#states.add(nameOfState(state));
  }

  /** Checks that the disk holds a state that some replica had. Every state must have been reported to `reached`. */
  stored(replica: string, disk: DiskImage): void {
    const strange = disk.states.find((state) => !this.#wasReached(state));
    if (strange === undefined) return;
    const { key } = strange;
    const what = `a state${key === "" ? "" : ` of ${key}`}`;
    this.violations.push({
      message: `The disk of ${replica} holds ${what} that no replica had when it contained ${describeContents(strange.holds)}.`,
      about: [FOLDER, `state${key === "" ? "" : ` of ${key}`}`],
    });
  }

  #wasReached(state: DiskState): boolean {
    if (!this.#found.has(state) && this.#states.has(nameOfState(state))) this.#found.add(state);
    return this.#found.has(state);
  }
}

function nameOfState({ key, holds: contents, state }: DiskState): string {
  return `${key} ${keyOfContents(contents)} | ${state}`;
}
