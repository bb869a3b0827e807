/**
 * The queue of objects to send to one peer. It has the objects with local updates that the peer has not acknowledged,
 * and those that the peer was found to lack.
 *
 * An unacknowledged object is resent every `RETRY_ROUNDS` rounds. An object that the peer merely lacks is sent once,
 * because tree comparison finds it again if the message is lost. The queue has at most one entry per object.
 */
const RETRY_ROUNDS = 3;

type PendingPush = { isUnacknowledged: boolean; dueRound: number };

export class PushQueue {
  readonly #keys: Map<string, PendingPush> = new Map();
  #round = 0;

  get size(): number {
    return this.#keys.size;
  }

  /** Queues an object that has a new local update. It is resent until the peer acknowledges it. */
  update(key: string): void {
    this.#keys.delete(key); // Deleting first moves the key to the end of the queue.
    this.#keys.set(key, { isUnacknowledged: true, dueRound: 0 });
  }

  /** Queues an object that the peer lacks or has requested, for sending at the next opportunity. */
  want(key: string): void {
    const known = this.#keys.get(key);
    if (known === undefined) this.#keys.set(key, { isUnacknowledged: false, dueRound: 0 });
    else known.dueRound = 0;
  }

  /** Removes an object from the queue, because the peer has acknowledged all local updates of it. */
  acknowledge(key: string): void {
    this.#keys.delete(key);
  }

  /**
   * Calls `take` for each key that is due, in queue order. Stops when `take` returns false, which means that the
   * message is full.
   */
  send(take: (key: string) => boolean): void {
    if (this.#keys.size === 0) return;
    for (const [key, wanted] of [...this.#keys]) {
      if (wanted.dueRound > this.#round) continue;
      if (!take(key)) return;
      this.#keys.delete(key);
      // Requeue at the end, so that an object that the peer refuses or never receives does not block the others.
      if (wanted.isUnacknowledged)
        this.#keys.set(key, { isUnacknowledged: true, dueRound: this.#round + RETRY_ROUNDS });
    }
  }

  endRound(): void {
    this.#round += 1;
  }
}

/** Exported so that the protocol monitor's deadlines follow any change of this constant. */
export { RETRY_ROUNDS };
