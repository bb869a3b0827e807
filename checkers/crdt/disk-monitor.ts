/**
 * Compares what replicas claim about their disks with the durable bytes, which are read from outside at the moment of
 * the claim. This finds a false claim without waiting for a power loss.
 *
 * On undamaged disks, the monitor requires that:
 * - every update that a replica has acknowledged, or counts as durable, is on its disk;
 * - an update acknowledged with k copies is on k other disks;
 * - a full state on a disk equals the state of some replica that held exactly the updates which the stored record
 *   lists.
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

/** The durable content of a replica's disk: the set of updates, and the full CRDT states stored there. */
export type DiskImage = { readonly holds: Contents; readonly states: readonly DiskState[] };

export class DiskMonitor {
  readonly violations: Violation[] = [];
  readonly #states: Set<string> = new Set();
  /** Caches the stored states that were found in `#states`. That set only grows, so an entry never becomes stale. */
  readonly #found: WeakSet<DiskState> = new WeakSet();

  /**
   * Checks that the disk durably holds all updates of `claim`. `how` is the verb for the violation's message, such as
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
   * Checks that an update acknowledged with `copies` copies is durable on that many other disks. In `others`, null
   * stands for a damaged disk, which counts as a copy.
   */
  copied(replica: string, id: UpdateId, copies: number, others: readonly (DiskImage | null)[]): void {
    const count = others.filter((disk) => disk === null || holds(disk.holds, id)).length;
    if (count >= copies) return;
    const found = `${count} other ${count === 1 ? "disk holds" : "disks hold"} it durably`;
    this.violations.push({ message: `${replica} acknowledged ${nameOf(id)} with ${copies} copies, but ${found}.` });
  }

  /** Records that some replica had this state in memory, so that a disk may legitimately store it. */
  reached(state: DiskState): void {
    this.#states.add(nameOfState(state));
  }

  /**
   * Checks that each full state on the disk is a state that some replica had in memory. All in-memory states must first
   * be reported to `reached`.
   */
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
