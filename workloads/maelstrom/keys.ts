/** Chooses the keys for transactions and logs. A key is replaced by a new one after `maxWritesPerKey` writes. */
import type { Random } from "../../sim/random.ts";
import type { Test } from "./definition.ts";

export class Keys {
  readonly #random: Random;
  readonly #writesMax: number;
  readonly #active: { key: number; writes: number }[];
  #next: number;

  constructor(random: Random, { keyCount, maxWritesPerKey }: Test) {
    this.#random = random;
    this.#writesMax = maxWritesPerKey;
    this.#active = Array.from({ length: keyCount }, (_, key) => ({ key, writes: 0 }));
    this.#next = keyCount;
  }

  toRead(): number {
    return this.#pick().key;
  }

  /** Returns a key to write, and a value that is unique for that key. */
  toWrite(): [key: number, value: number] {
    const slot = this.#pick();
    if (slot.writes === this.#writesMax) Object.assign(slot, { key: this.#next++, writes: 0 });
    return [slot.key, ++slot.writes];
  }

  /** Picks an active key. Each is picked half as often as the previous one, so that operations conflict. */
  #pick(): { key: number; writes: number } {
    let i = 0;
    while (this.#random.chance(500_000)) i++;
    return this.#active[i % this.#active.length]!;
  }
}
