/**
 * A hash tree over the keys and clocks of the replicated map, with which two nodes find the ranges of keys in which
 * they differ (Merkle 1987; DeCandia et al. 2007, "Dynamo").
 *
 * Range 0 has all keys, and the children of range r are 16r + 1 to 16r + 16. A key's hash selects one of the 4,096
 * leaves. A range's hash is the XOR of its entries' hashes, so a change updates four numbers and reads no other entry.
 * The numbering and the hash function are part of the protocol.
 */
import type { Knob } from "../../kit/knob.ts";
import type { KeyClock, RangeHash } from "./message.ts";

const FANOUT = 16;
const FIRST_LEAF = 1 + FANOUT + FANOUT * FANOUT;
const LEAVES = FANOUT * FANOUT * FANOUT;
/** Maximum number of ranges in one message, which then has at most 5 kB. */
export const QUESTION_RANGES_MAX: Knob = { value: 512 };

export class RangeHashes {
  /** The 64-bit hash of each range, stored as two 32-bit words: first the low word, then the high word. */
  readonly #words: Int32Array = new Int32Array(2 * (FIRST_LEAF + LEAVES));

  /** XORs the hash of a key and its clock into the ranges that contain the key. A second such call undoes the first. */
  toggle({ key, clock }: KeyClock): void {
    const hash = new Hash().text(key);
    let range = leafOf(hash);
    for (const { actor, counter } of clock.entries)
      hash
        .text(actor)
        .word(counter)
        .word(counter / 0x1_0000_0000);
    for (; range >= 0; range = Math.floor((range - 1) / FANOUT)) {
      this.#words[2 * range]! ^= avalanche(hash.low);
      this.#words[2 * range + 1]! ^= avalanche(hash.high);
    }
  }

  /** Returns 53 bits of a range's hash, or 0 if the range is empty or does not exist. */
  of(range: number): number {
    return (this.#words[2 * range + 1]! >>> 11) * 0x1_0000_0000 + (this.#words[2 * range]! >>> 0);
  }

  /** Compares the range hashes that a peer has sent with this node's, and returns the ranges that differ. */
  differing(question: readonly RangeHash[]): number[] {
    return question.filter(({ range, hash }) => this.of(range) !== hash).map(({ range }) => range);
  }
}

/** Compares this node's hash tree with a peer's, from the root down, to find the non-empty leaves that differ. */
export class Comparison {
  readonly #hashes: RangeHashes;
  /** The ranges that remain to be compared. `question()` returns the hashes of the first `QUESTION_RANGES_MAX`. */
  readonly #open: number[] = [0];
  readonly #leaves: Set<number> = new Set();
  /** The number of completed round trips of the comparison. */
  step = 0;

  constructor(hashes: RangeHashes) {
    this.#hashes = hashes;
  }

  get isDone(): boolean {
    return this.#open.length === 0;
  }

  question(): RangeHash[] {
    return this.#open.slice(0, QUESTION_RANGES_MAX.value).map((range) => ({ range, hash: this.#hashes.of(range) }));
  }

  /** Processes the peer's response to `question()`, which lists the ranges whose hashes differ. */
  advance(differing: readonly number[]): void {
    const reported = new Set(differing);
    this.step += 1;
    for (const range of this.#open.splice(0, QUESTION_RANGES_MAX.value)) {
      if (!reported.has(range)) continue;
      if (range >= FIRST_LEAF) this.#leaves.add(range);
      else
        for (let child = FANOUT * range + 1; child <= FANOUT * range + FANOUT; child++)
          if (this.#hashes.of(child) !== 0) this.#open.push(child);
    }
  }

  /** Once the comparison is done, returns the entries that the peer may lack. */
  select<Entry extends KeyClock>(entries: readonly Entry[]): Entry[] {
    if (this.#leaves.size === 0) return [];
    return entries.filter(({ key }) => this.#leaves.has(leafOf(new Hash().text(key))));
  }
}

/** A 64-bit hash in two independent halves. It is not cryptographic, because the members trust each other. */
class Hash {
  low = 0x243f6a88;
  high = 0x13198a2e;

  /** Adds the low 32 bits of a number. */
  word(value: number): this {
    const low = Math.imul(this.low ^ value, 0x9e3779b1);
    const high = Math.imul(this.high ^ value, 0x85ebca77);
    this.low = low ^ (low >>> 15);
    this.high = high ^ (high >>> 13);
    return this;
  }

  text(value: string): this {
    this.word(value.length);
    for (let i = 0; i < value.length; i++) this.word(value.charCodeAt(i));
    return this;
  }
}

function leafOf(keyHash: Hash): number {
  return FIRST_LEAF + (avalanche(keyHash.low) & (LEAVES - 1));
}

/** The finalizer of MurmurHash3, after which each bit of the input affects every bit of the result. */
function avalanche(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
