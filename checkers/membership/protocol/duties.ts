/** What a node has to do within a bound. Bounds count on its own clock, and begin again after a pause. */
import type { Numbers } from "./boundary.ts";

const GRACE_US = 1_000_000;

/** The time that work on the disk may take once faults have ended. */
const DISK_US = 500_000;

type Duty = { dueUs: number; readonly withinUs: number; readonly needsDisk: boolean };

/** The bound for what the options allow `usualUs` for. Another jitter or batching meets it too. */
export function boundOf(usualUs: number): number {
  return 2 * usualUs + GRACE_US;
}

/** The duties of one boot. */
export class Agenda {
  nowUs = 0;
  /** True once faults have ended, so that the disk works. */
  isCalm = false;
  /** No duty is due before this. */
  earliestUs: number = Number.POSITIVE_INFINITY;
  readonly lists: Duties[] = [];

  /** Reports and drops the overdue duties. */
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

  /** Starts the bound of a duty. One that waits for the disk has no deadline until faults have ended. */
  schedule(duty: Duty): void {
    if (duty.needsDisk && !this.isCalm) return;
    duty.dueUs = this.nowUs + duty.withinUs;
    this.earliestUs = Math.min(this.earliestUs, duty.dueUs);
  }
}

/** Duties of one kind, by key. `usualUs` is the longest time that the node's options allow for a duty. */
export class Duties {
  readonly open: Map<string, Duty> = new Map();
  readonly onMissed: (key: string, withinUs: number) => void;
  readonly #agenda: Agenda;

  constructor(agenda: Agenda, onMissed: (key: string, withinUs: number) => void) {
    this.#agenda = agenda;
    this.onMissed = onMissed;
    agenda.lists.push(this);
  }

  /** An open duty with the same key keeps its deadline. */
  owe(usualUs: number, key = ""): void {
    this.#add(key, usualUs, false);
  }

  oweAfterDisk(usualUs: number, key = ""): void {
    this.#add(key, usualUs + DISK_US, true);
  }

  /** Replaces the deadline. */
  renew(usualUs: number, key = ""): void {
    this.settle(key);
    this.owe(usualUs, key);
  }

  /** The duty is done or void. Returns whether it was open. */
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
 * Returns a function that counts an event, and reports whether the events exceed twice the allowed rate. Two more than
 * the burst may come together, because a pause delays timers.
 */
export function rateLimit({ burst, everyUs }: Numbers<"burst" | "everyUs">): (nowUs: number) => boolean {
  let paidUs = Number.NEGATIVE_INFINITY;
  return (nowUs) => {
    paidUs = Math.max(paidUs, nowUs) + everyUs / 2;
    return paidUs - nowUs > ((burst + 2) * everyUs) / 2;
  };
}
