/**
 * From the dot of an element to the run that holds it: for each actor the runs by counter, in chunks.
 *
 * Chunks keep the insertion of a run (a split of another) cheap in documents of a hundred thousand runs.
 */

export type IndexedRun = { readonly actor: number; readonly counter: number; length: number };

/** Searches read `counters`, the first counter of each item: visiting the runs of a large list misses the CPU's cache. */
type Sorted<T> = { readonly counters: number[]; readonly items: T[] };

const CHUNK_MAX = 256;

export class RunIndex<R extends IndexedRun> {
  // Invariants: for each actor the chunks hold runs by ascending counter, disjoint; no chunk is empty.
  #chunks: (Sorted<Sorted<R>> | undefined)[] = [];

  /** The run that holds the element, or undefined. */
  find(actor: number, counter: number): R | undefined {
    const chunks = this.#chunks[actor];
    const chunk = chunks?.items[slotOf(chunks, counter)];
    const run = chunk?.items[slotOf(chunk, counter)];
    return run !== undefined && counter < run.counter + run.length ? run : undefined;
  }

  insert(run: R): void {
    // A push would reserve room for 17 actors, and many lists have only one.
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
    if (chunk.items.length <= CHUNK_MAX) return;
    const isAppend = at === chunks.items.length - 1 && chunk.items.at(-1) === run;
    const cut = isAppend ? CHUNK_MAX : CHUNK_MAX >>> 1;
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
   * The runs of an actor that hold an element from `low` to `high`, ascending. A copy: the index may change meanwhile.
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

/** The last item that begins at or before the counter, or -1. */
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
