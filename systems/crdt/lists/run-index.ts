/**
 * An index from an element's dot to the run that contains it. Each actor's runs are sorted by counter, and stored in
 * chunks.
 *
 * Chunks keep it cheap to insert a run in the middle, as a split does, in documents with a hundred thousand runs.
 */
import type { Knob } from "../../kit/knob.ts";

export type IndexedRun = { readonly actor: number; readonly counter: number; length: number };

/**
 * Items sorted by their first counter. Binary search reads the parallel array `counters`, because visiting the runs of
 * a large list causes CPU cache misses.
 */
type Sorted<T> = { readonly counters: number[]; readonly items: T[] };

export const CHUNK_MAX: Knob = { value: 256 };

export class RunIndex<R extends IndexedRun> {
  // Invariants: each actor's chunks hold disjoint runs in ascending order of counter, and no chunk is empty.
  #chunks: (Sorted<Sorted<R>> | undefined)[] = [];

  /** Returns the run that contains the element (actor, counter), or undefined if there is none. */
  find(actor: number, counter: number): R | undefined {
    const chunks = this.#chunks[actor];
    const chunk = chunks?.items[slotOf(chunks, counter)];
    const run = chunk?.items[slotOf(chunk, counter)];
    return run !== undefined && counter < run.counter + run.length ? run : undefined;
  }

  insert(run: R): void {
    // Allocate exactly one entry, because a push would reserve room for 17 and many lists have only one actor.
    if (this.#chunks.length === 0) this.#chunks = [undefined];
    while (this.#chunks.length <= run.actor) this.#chunks.push(undefined);
    const chunks = this.#chunks[run.actor];
    if (chunks === undefined || chunks.items.length === 0) {
      this.#chunks[run.actor] = { counters: [run.counter], items: [{ counters: [run.counter], items: [run] }] };
      return;
    }
    const at = Math.max(0, slotOf(chunks, run.counter));
    const chunk = chunks.items[at]!;
    insertInto(chunk, run.counter, run);
    chunks.counters[at] = chunk.counters[0]!;
    if (chunk.items.length <= CHUNK_MAX.value) return;
    const isAppend = at === chunks.items.length - 1 && chunk.items.at(-1) === run;
    const cut = isAppend ? CHUNK_MAX.value : CHUNK_MAX.value >>> 1;
    const rest = { counters: chunk.counters.splice(cut), items: chunk.items.splice(cut) };
    insertInto(chunks, rest.counters[0]!, rest);
  }

  remove(run: R): void {
    const chunks = this.#chunks[run.actor]!;
    const at = slotOf(chunks, run.counter);
    const chunk = chunks.items[at]!;
    removeAt(chunk, slotOf(chunk, run.counter));
    if (chunk.items.length === 0) removeAt(chunks, at);
    else chunks.counters[at] = chunk.counters[0]!;
  }

  /**
   * Returns the actor's runs that overlap the counters `low` to `high`, in ascending order. The array is new, so the
   * caller may change the index while iterating over it.
   */
  overlapping(actor: number, low: number, high: number): R[] {
    const chunks = this.#chunks[actor];
    const found: R[] = [];
    if (chunks === undefined || chunks.items.length === 0) return found;
    let at = Math.max(0, slotOf(chunks, low));
    let slot = Math.max(0, slotOf(chunks.items[at]!, low));
    for (; at < chunks.items.length; at++, slot = 0) {
      const chunk = chunks.items[at]!.items;
      for (; slot < chunk.length; slot++) {
        const run = chunk[slot]!;
        if (run.counter > high) return found;
        if (run.counter + run.length > low) found.push(run);
      }
    }
    return found;
  }
}

function insertInto<T>(sorted: Sorted<T>, counter: number, item: T): void {
  const slot = slotOf(sorted, counter) + 1;
  if (slot === sorted.items.length) {
    sorted.counters.push(counter);
    sorted.items.push(item);
  } else {
    sorted.counters.splice(slot, 0, counter);
    sorted.items.splice(slot, 0, item);
  }
}

function removeAt({ counters, items }: Sorted<unknown>, slot: number): void {
  counters.splice(slot, 1);
  items.splice(slot, 1);
}

/** Returns the index of the last item whose first counter is at most `counter`, or -1 if there is none. */
function slotOf({ counters }: Sorted<unknown>, counter: number): number {
  let low = 0;
  let high = counters.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (counters[middle]! <= counter) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
