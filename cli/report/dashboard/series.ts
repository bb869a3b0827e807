/** Summarizes one number per run in a bounded amount of memory, and draws the sequence as a one-line bar chart. */

/**
 * Maximum number of buckets, twice the columns of a very wide terminal. When it is reached, adjacent buckets are merged
 * in pairs.
 */
const BUCKETS_MAX = 512;
const BARS = "▁▂▃▄▅▆▇█";

type Bucket = { readonly sum: number; readonly weight: number };

/**
 * A sequence of values in buckets, each drawn as the sum of its values divided by the sum of their weights, such as
 * failures per run or events per second.
 */
export class Series {
  #buckets: Bucket[] = [];
  /** The number of values in a full bucket. `#inLast` is the number in the last bucket. */
  #width = 1;
  #inLast = 0;

  add(value: number, weight: number = 1): void {
    if (this.#inLast === this.#width || this.#buckets.length === 0) {
      if (this.#buckets.length === BUCKETS_MAX) this.#halve();
      this.#buckets.push({ sum: 0, weight: 0 });
      this.#inLast = 0;
    }
    const last = this.#buckets.pop()!;
    this.#buckets.push({ sum: last.sum + value, weight: last.weight + weight });
    this.#inLast++;
  }

  /** Returns a bar chart of at most `columns` characters, and the highest mean, which the tallest bar represents. */
  draw(columns: number): { readonly bars: string; readonly max: number } {
    const step = Math.max(1, Math.ceil(this.#buckets.length / columns));
    const means: number[] = [];
    for (let i = 0; i < this.#buckets.length; i += step) {
      const { sum, weight } = this.#buckets.slice(i, i + step).reduce(added);
      means.push(weight === 0 ? 0 : sum / weight);
    }
    const max = Math.max(0, ...means);
    const bar = (mean: number): string => BARS[Math.ceil((mean / max) * (BARS.length - 1))]!;
    return { bars: means.map((mean) => (max === 0 ? BARS[0]! : bar(mean))).join(""), max };
  }

  #halve(): void {
    const before = this.#buckets;
    this.#buckets = [];
    for (let i = 0; i < before.length; i += 2) this.#buckets.push(added(before[i]!, before[i + 1]!));
    this.#width *= 2;
  }
}

function added(x: Bucket, y: Bucket): Bucket {
  return { sum: x.sum + y.sum, weight: x.weight + y.weight };
}
