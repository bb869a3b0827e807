/**
 * A histogram with logarithmic buckets: it counts every value, and needs the same memory for a thousand as for a
 * billion.
 *
 * A bucket is about one percent wide, so a percentile is within one percent of the value that was recorded, at any
 * scale: nothing has to be known of the values before. Below about 0.5 that is an absolute error of 0.01. Source of the
 * buckets: spacejam/loghisto.
 */

/** Buckets by the natural logarithm: this many for each power of e. */
const PRECISION = 100;

export type HistogramBucket = {
  /** Values from here on. */
  readonly from: number;
  /** Values below this. */
  readonly to: number;
  readonly count: number;
};

export class Histogram {
  /** By number of the bucket; never an entry of 0. */
  readonly #counts: Map<number, number> = new Map();
  #count = 0;
  #sum = 0;
  #min = Number.POSITIVE_INFINITY;
  #max = Number.NEGATIVE_INFINITY;

  /** Counts a value, `times` times. Throws RangeError for what is negative or not finite, or for broken times. */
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

  /** Adds what another histogram counted. */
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

  /** Null while nothing was recorded; so are `max` and `mean`. */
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
   * The value that this share of all values, from 0 to 1, does not exceed, within one percent. Null while nothing was
   * recorded. 0 and 1 give the least and the greatest value exactly.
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

  /** What was counted, ascending; buckets without a value are left out. */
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
