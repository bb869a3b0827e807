/**
 * Keeps the pending timers of one boot, in the order in which they were set. It uses a linked list, because a Set would
 * hash each timer twice.
 */

export type PendingTimer = {
  eventId: number;
  timeUs: number;
  readonly dueUs: number;
  readonly delayUs: number;
  readonly callback: () => void | Promise<void>;
  isPending: boolean;
  previous: PendingTimer | null;
  next: PendingTimer | null;
};

export class PendingTimers {
  #last: PendingTimer | null = null;

  /**
   * Adds a timer. `timeUs` is its due time in true time, and `dueUs` is the same moment on the host's monotonic clock.
   */
  add(timeUs: number, dueUs: number, delayUs: number, callback: PendingTimer["callback"]): PendingTimer {
    const previous = this.#last;
    const timer: PendingTimer = { eventId: 0, timeUs, dueUs, delayUs, callback, isPending: true, previous, next: null };
    if (previous !== null) previous.next = timer;
    this.#last = timer;
    return timer;
  }

  /** Removes a timer. Returns false if it was not pending. */
  delete(timer: PendingTimer): boolean {
    if (!timer.isPending) return false;
    const { previous, next } = timer;
    if (previous !== null) previous.next = next;
    if (next === null) this.#last = previous;
    else next.previous = previous;
    timer.isPending = false;
    timer.previous = timer.next = null;
    return true;
  }

  list(): PendingTimer[] {
    const timers: PendingTimer[] = [];
    for (let timer = this.#last; timer !== null; timer = timer.previous) timers.push(timer);
    return timers.reverse();
  }
}
