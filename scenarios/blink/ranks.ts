/** Maps byte strings to integers in the same order, because the TLA+ specification compares keys as numbers. */

/** A rank above that of every key. */
export const TOP = 1_000_000_000_000_000;

export class Ranks {
  /** All keys added so far, sorted. */
  readonly #keys: string[] = [""];
  readonly #ranks: Map<string, number> = new Map([["", 0]]);

  /**
   * Gives a new key the rank halfway between its neighbours. Returns false if there was no room, in which case all keys
   * have been renumbered.
   */
  add(key: string): boolean {
    if (this.#ranks.has(key)) return true;
    const keys = this.#keys;
    const index = keys.findLastIndex((each) => each < key) + 1;
    const below = this.of(keys[index - 1]!);
    const rank = Math.floor((below + (index < keys.length ? this.of(keys[index]!) : TOP)) / 2);
    keys.splice(index, 0, key);
    this.#ranks.set(key, rank);
    if (rank > below) return true;
    for (const [i, each] of keys.entries()) this.#ranks.set(each, i * Math.floor(TOP / keys.length));
    return false;
  }

  of(key: string): number {
    return this.#ranks.get(key)!;
  }
}
