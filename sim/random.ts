/**
 * Named streams of random numbers, based on seedrandom's alea generator. A stream's generator is created at its first
 * draw.
 *
 * Decisions about individual messages, sectors or ties do not use streams. They use keyed outcomes (hash.ts).
 */
import seedrandom from "seedrandom";
import type { HostRandom } from "./host.ts";
import { exponentialUs } from "./math.ts";

/** Returns a shuffled copy of the items (Fisher-Yates). `below` must draw an integer from 0 to `bound` - 1. */
export function shuffled<T>(items: readonly T[], below: (bound: number) => number): T[] {
  const result = items.slice();
  for (let i = result.length - 1; i > 0; i--) {
    const j = below(i + 1);
    const swapped = result[i] as T;
    result[i] = result[j] as T;
    result[j] = swapped;
  }
  return result;
}

/**
 * Holds the current run's listener for calls of `Random` methods with fractional arguments. Such calls are reported
 * instead of rejected, because rejecting them would break stored repros.
 */
export const fractions: { listener: ((stream: string, method: string, ...values: number[]) => void) | null } = {
  listener: null,
};

/** A named stream of random numbers, which the seed determines. */
export class Random implements HostRandom {
  #seed: string;
  #name: string;
  #generator: seedrandom.PRNG | null = null;
  readonly #sliceNow: (() => number) | null;
  #slice = 0;
  readonly #filter: ((drawn: number) => number) | null;

  /**
   * Creates the stream `<seed>/<name>` lazily. With `sliceNow`, each time slice has a separate stream (slices.ts).
   * `filter` can replace each drawn number, for replaying a tape (tape.ts).
   */
  constructor(
    seed: string,
    name: string,
    sliceNow: (() => number) | null = null,
    filter: ((drawn: number) => number) | null = null,
  ) {
    this.#filter = filter;
    this.#sliceNow = sliceNow;
    this.#seed = seed;
    this.#name = name;
  }

  /** Restarts the stream from another seed, keeping its name. */
  reseed(seed: string): void {
    this.#seed = seed;
    this.#generator = null;
  }

  /** Returns an independent stream whose name is this stream's name followed by `/<name>`. */
  fork(name: string): Random {
    return new Random(this.#seed, `${this.#name}/${name}`);
  }

  /** Returns an integer from 0 to 2^32 - 1. */
  uint32(): number {
    const slice = this.#sliceNow?.() ?? 0;
    if (this.#generator === null || slice !== this.#slice) {
      this.#slice = slice;
      this.#generator = seedrandom.alea(`${this.#seed}/${this.#name}${slice === 0 ? "" : `@${slice}`}`);
    }
    const drawn = this.#generator.int32() >>> 0;
    return this.#filter === null ? drawn : this.#filter(drawn);
  }

  /** Returns an integer from 0 to bound - 1. */
  below(bound: number): number {
    if (!Number.isInteger(bound)) fractions.listener?.(this.#name, "below", bound);
    return this.#below(bound);
  }

  #below(bound: number): number {
    if (!(bound >= 1 && bound <= Number.MAX_SAFE_INTEGER)) {
      throw new RangeError(`random.below(${bound}): the bound must be an integer from 1 on`);
    }
    if (bound <= 4294967296) return Math.floor((this.uint32() / 4294967296) * bound);
    const high = this.uint32() & 0x1fffff;
    return Math.floor(((high * 4294967296 + this.uint32()) / 9007199254740992) * bound);
  }

  /** Returns an integer from min to max, both included. */
  between(min: number, max: number): number {
    if (!(max >= min)) throw new RangeError(`random.between(${min}, ${max}): max is below min`);
    if (!Number.isInteger(min) || !Number.isInteger(max)) fractions.listener?.(this.#name, "between", min, max);
    return min + this.#below(max - min + 1);
  }

  /** Returns true with a probability in parts per million. */
  chance(perMillion: number): boolean {
    if (!Number.isInteger(perMillion)) fractions.listener?.(this.#name, "chance", perMillion);
    return this.#below(1_000_000) < perMillion;
  }

  /** Returns one of the items. Throws RangeError if there is none. */
  pick<T>(items: readonly T[]): T {
    if (items.length === 0) throw new RangeError("random.pick: the list is empty");
    return items[this.below(items.length)] as T;
  }

  /** Returns a copy of the items in random order. */
  shuffle<T>(items: readonly T[]): T[] {
    return shuffled(items, (bound) => this.below(bound));
  }

  /** Returns an exponentially distributed integer with this mean, capped at 20 times the mean. */
  exponentialUs(meanUs: number): number {
    if (!(meanUs >= 1 || meanUs === 0)) fractions.listener?.(this.#name, "exponentialUs", meanUs);
    return exponentialUs(this.uint32(), meanUs);
  }

  /** Returns a log-uniform integer from min to max: each order of magnitude is equally likely. */
  logarithmic(min: number, max: number): number {
    if (!(min >= 1 && max >= min)) throw new RangeError(`random.logarithmic(${min}, ${max}): needs 1 <= min <= max`);
    if (!Number.isInteger(min) || !Number.isInteger(max)) fractions.listener?.(this.#name, "logarithmic", min, max);
    let octaves = 0;
    while (min * (1 << (octaves + 1)) <= max && octaves < 30) octaves++;
    const low = min * (1 << this.below(octaves + 1));
    return low + this.#below(Math.min(max, low * 2 - 1) - low + 1);
  }
}
