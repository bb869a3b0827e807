/**
 * Tracks the actions that a node must perform before a deadline. Deadlines are on the node's own clock, and restart
 * after a pause.
 */
import type { Numbers } from "./boundary.ts";

const GRACE_US = 1_000_000;

/** The time allowed for disk I/O once faults have ended. */
const DISK_US = 500_000;

type Deadline = { dueUs: number; readonly withinUs: number; readonly needsDisk: boolean };

/**
 * Returns the time allowed for an action that the node's options limit to `usualUs`. The margin admits implementations
 * with different jitter or batching.
 */
export function boundOf(usualUs: number): number {
  return 2 * usualUs + GRACE_US;
}

/** Holds the deadlines of all actions that one boot of a node must perform, and reports missed ones. */
export class DeadlineTracker {
  nowUs = 0;
  /** True once faults have ended, so that the disk works. */
  isHealed = false;
  /** A lower bound on the deadlines of all pending actions, which lets `check` return early. */
  earliestUs: number = Number.POSITIVE_INFINITY;
  readonly lists: Deadlines[] = [];

  /** Reports and drops the required actions whose deadlines have passed. */
  check(): void {
    if (this.nowUs <= this.earliestUs) return;
    this.earliestUs = Number.POSITIVE_INFINITY;
    for (const { open, onMissed } of this.lists) {
      for (const [key, { dueUs, withinUs }] of open) {
        if (this.nowUs <= dueUs) this.earliestUs = Math.min(this.earliestUs, dueUs);
        else {
          open.delete(key);
          onMissed(key, withinUs);
        }
      }
    }
  }

  resumed(): void {
    for (const { open } of this.lists) for (const deadline of open.values()) this.schedule(deadline);
  }

  healed(): void {
    this.isHealed = true;
    for (const { open } of this.lists)
      for (const deadline of open.values()) if (deadline.needsDisk) this.schedule(deadline);
  }

  /**
   * Sets the deadline of a required action, counting from now. An action that needs the disk has no deadline until
   * faults have ended.
   */
  schedule(deadline: Deadline): void {
    if (deadline.needsDisk && !this.isHealed) return;
    deadline.dueUs = this.nowUs + deadline.withinUs;
    this.earliestUs = Math.min(this.earliestUs, deadline.dueUs);
  }
}

/**
 * The pending actions of one kind that a node must perform, by key. In the methods, `usualUs` is the longest time that
 * the node's options allow for the action.
 */
export class Deadlines {
  readonly open: Map<string, Deadline> = new Map();
  readonly onMissed: (key: string, withinUs: number) => void;
  readonly #tracker: DeadlineTracker;

  constructor(tracker: DeadlineTracker, onMissed: (key: string, withinUs: number) => void) {
    this.#tracker = tracker;
    this.onMissed = onMissed;
    tracker.lists.push(this);
  }

  /** Requires the node to perform the action `key` in time. If it is already pending, it keeps its deadline. */
  expect(usualUs: number, key = ""): void {
    this.#add(key, usualUs, false);
  }

  expectAfterDisk(usualUs: number, key = ""): void {
    this.#add(key, usualUs + DISK_US, true);
  }

  /** Requires the node to perform the action `key` in time, replacing any earlier deadline. */
  renew(usualUs: number, key = ""): void {
    this.remove(key);
    this.expect(usualUs, key);
  }

  /**
   * Removes the deadline of the action `key`, because it was performed or no longer applies. Returns whether it was
   * pending.
   */
  remove(key = ""): boolean {
    return this.open.delete(key);
  }

  #add(key: string, usualUs: number, needsDisk: boolean): void {
    if (this.open.has(key)) return;
    const deadline = { dueUs: Number.POSITIVE_INFINITY, withinUs: boundOf(usualUs), needsDisk };
    this.open.set(key, deadline);
    this.#tracker.schedule(deadline);
  }
}

/**
 * Returns a function that counts an event, and reports whether the events exceed twice the allowed rate. It tolerates
 * two events beyond `burst` at once, because a pause delays timers.
 */
export function rateLimit({ burst, everyUs }: Numbers<"burst" | "everyUs">): (nowUs: number) => boolean {
  let paidUs = Number.NEGATIVE_INFINITY;
  return (nowUs) => {
    paidUs = Math.max(paidUs, nowUs) + everyUs / 2;
    return paidUs - nowUs > ((burst + 2) * everyUs) / 2;
  };
}
