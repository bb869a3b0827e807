/**
 * A histogram with logarithmic buckets. It counts every value, and its memory does not grow with their number.
 *
 * A bucket is about 1% wide, so percentiles are accurate to 1% at any scale, with no range to configure. Below about
 * 0.5, the error is at most 0.01. The bucketing scheme is that of spacejam/loghisto.
 */

/** Number of buckets for each factor of e in the values. */
const PRECISION = 100;

export type HistogramBucket = {
  /** The bucket's lower bound, inclusive. */
  readonly from: number;
  /** The bucket's upper bound, exclusive. */
  readonly to: number;
  readonly count: number;
};

/** Counts non-negative values in logarithmic buckets, and reports quantiles to within 1%. */
export class Histogram {
  /** The count of values for each bucket index. Empty buckets have no entry. */
  readonly #counts: Map<number, number> = new Map();
  #count = 0;
  #sum = 0;
  #min = Number.POSITIVE_INFINITY;
  #max = Number.NEGATIVE_INFINITY;

  /** Records a value. Throws RangeError if it is negative or not finite, or if `times` is not a positive integer. */
  record(value: number, times: number = 1): void {
    if (!(value >= 0 && Number.isFinite(value)))
      throw new RangeError(`A histogram value must be finite and at least 0, got ${value}.`);
    if (!Number.isSafeInteger(times) || times < 1)
      throw new RangeError(`The count must be a positive integer, got ${times}.`);
    const bucket = bucketOf(value);
    this.#counts.set(bucket, (this.#counts.get(bucket) ?? 0) + times);
    this.#count += times;
    this.#sum += value * times;
    this.#min = Math.min(this.#min, value);
    this.#max = Math.max(this.#max, value);
  }

  /** Adds the counts of another histogram. */
  merge(other: Histogram): void {
    for (const [bucket, count] of other.#counts) this.#counts.set(bucket, (this.#counts.get(bucket) ?? 0) + count);
    this.#count += other.#count;
    this.#sum += other.#sum;
    this.#min = Math.min(this.#min, other.#min);
    this.#max = Math.max(this.#max, other.#max);
  }

  get count(): number {
    return this.#count;
  }

  get sum(): number {
    return this.#sum;
  }

  /** The smallest recorded value. Null if the histogram is empty, as are `max` and `mean`. */
  get min(): number | null {
    return this.#count === 0 ? null : this.#min;
  }

  get max(): number | null {
    return this.#count === 0 ? null : this.#max;
  }

  get mean(): number | null {
    return this.#count === 0 ? null : this.#sum / this.#count;
  }

  /**
   * The quantile for `share`, from 0 to 1, accurate to 1%. Null if the histogram is empty. 0 and 1 return the exact
   * minimum and maximum.
   */
  quantile(share: number): number | null {
    if (!(share >= 0 && share <= 1)) throw new RangeError(`A quantile must be between 0 and 1, got ${share}.`);
    if (this.#count === 0) return null;
    if (share === 0) return this.#min;
    const wanted = Math.ceil(share * this.#count);
    if (wanted === this.#count) return this.#max;
    let seen = 0;
    for (const [bucket, count] of this.#sorted()) {
      seen += count;
      if (seen >= wanted) return Math.min(Math.max(valueAt(bucket), this.#min), this.#max);
    }
    return this.#max;
  }

  /** The non-empty buckets, in ascending order. */
  buckets(): readonly HistogramBucket[] {
    return this.#sorted().map(([bucket, count]) => ({
      from: Math.max(valueAt(bucket - 0.5), 0),
      to: valueAt(bucket + 0.5),
      count,
    }));
  }

  #sorted(): [number, number][] {
    return [...this.#counts].sort(([x], [y]) => x - y);
  }
}

function bucketOf(value: number): number {
  return Math.round(PRECISION * Math.log(1 + value));
}

function valueAt(bucket: number): number {
  return Math.exp(bucket / PRECISION) - 1;
}
