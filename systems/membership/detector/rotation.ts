/**
 * A round-robin queue of the peers to probe.
 *
 * The first peer is probed next, and then moves to the end, where new peers are added too. So a peer waits only for one
 * probe of each peer ahead of it, regardless of later additions and removals.
 */
export class Rotation<T extends { readonly peer: string }> {
  readonly #queue: T[] = [];

  get size(): number {
    return this.#queue.length;
  }

  /** Returns the peers in probe order. The array is live, so do not keep it across changes. */
  all(): readonly T[] {
    return this.#queue;
  }

  find(peer: string): T | undefined {
    for (const entry of this.#queue) if (entry.peer === peer) return entry;
    return undefined;
  }

  add(entry: T): void {
    this.#queue.push(entry);
  }

  remove(peer: string): T | undefined {
    const at = this.#queue.findIndex((entry) => entry.peer === peer);
    return at < 0 ? undefined : this.#queue.splice(at, 1)[0];
  }

  /** Returns the next peer to probe, and moves it to the end of the queue. Returns undefined if the queue is empty. */
  next(): T | undefined {
    const entry = this.#queue.shift();
    if (entry !== undefined) this.#queue.push(entry);
    return entry;
  }
}
