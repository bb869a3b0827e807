/**
 * Tracks the actions that a node must perform before a deadline. Deadlines are on the node's own clock, and restart
 * after a pause.
 */
import type { Numbers } from "./boundary.ts";

const GRACE_US = 1_000_000;

/** The time allowed for disk I/O once faults have ended. */
const DISK_US = 500_000;

type Duty = { dueUs: number; readonly withinUs: number; readonly needsDisk: boolean };

/**
 * Returns the time allowed for an action that the node's options limit to `usualUs`. The margin admits implementations
 * with different jitter or batching.
 */
export function boundOf(usualUs: number): number {
  return 2 * usualUs + GRACE_US;
}

/** Holds the deadlines of all actions that one boot of a node must perform, and reports missed ones. */
export class Agenda {
  nowUs = 0;
  /** True once faults have ended, so that the disk works. */
  isCalm = false;
  /** A lower bound on the deadlines of all pending actions, which lets `check` return early. */
  earliestUs: number = Number.POSITIVE_INFINITY;
  readonly lists: Duties[] = [];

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
    for (const { open } of this.lists) for (const duty of open.values()) this.schedule(duty);
  }

  calm(): void {
    this.isCalm = true;
    for (const { open } of this.lists) for (const duty of open.values()) if (duty.needsDisk) this.schedule(duty);
  }

  /**
   * Sets the deadline of a required action, counting from now. An action that needs the disk has no deadline until
   * faults have ended.
   */
  schedule(duty: Duty): void {
    if (duty.needsDisk && !this.isCalm) return;
    duty.dueUs = this.nowUs + duty.withinUs;
    this.earliestUs = Math.min(this.earliestUs, duty.dueUs);
  }
}

/**
 * The pending actions of one kind that a node must perform, by key. In the methods, `usualUs` is the longest time that
 * the node's options allow for the action.
 */
export class Duties {
  readonly open: Map<string, Duty> = new Map();
  readonly onMissed: (key: string, withinUs: number) => void;
  readonly #agenda: Agenda;

  constructor(agenda: Agenda, onMissed: (key: string, withinUs: number) => void) {
    this.#agenda = agenda;
    this.onMissed = onMissed;
    agenda.lists.push(this);
  }

  /** Requires the node to perform the action `key` in time. If it is already pending, it keeps its deadline. */
  owe(usualUs: number, key = ""): void {
    this.#add(key, usualUs, false);
  }

  oweAfterDisk(usualUs: number, key = ""): void {
    this.#add(key, usualUs + DISK_US, true);
  }

  /** Requires the node to perform the action `key` in time, replacing any earlier deadline. */
  renew(usualUs: number, key = ""): void {
    this.settle(key);
    this.owe(usualUs, key);
  }

  /**
   * Removes the deadline of the action `key`, because it was performed or no longer applies. Returns whether it was
   * pending.
   */
  settle(key = ""): boolean {
    return this.open.delete(key);
  }

  #add(key: string, usualUs: number, needsDisk: boolean): void {
    if (this.open.has(key)) return;
    const duty = { dueUs: Number.POSITIVE_INFINITY, withinUs: boundOf(usualUs), needsDisk };
    this.open.set(key, duty);
    this.#agenda.schedule(duty);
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
