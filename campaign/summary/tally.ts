/**
 * A histogram for computing medians. It stores a count per value, because there are many runs but few distinct values.
 */

/**
 * Above this many distinct values, they are rounded to three significant digits, which is precise enough for a median.
 */
const VALUES_MAX = 10_000;

export class Tally {
  #counts: Map<number, number> = new Map();
  #isRounding = false;
  length = 0;
  sum = 0;
  /** The number of added values that are above zero. */
  positive = 0;

  add(value: number): void {
    this.length++;
    this.sum += value;
    if (value > 0) this.positive++;
    const kept = this.#isRounding ? rounded(value) : value;
    this.#counts.set(kept, (this.#counts.get(kept) ?? 0) + 1);
    if (this.#counts.size > VALUES_MAX && !this.#isRounding) this.#round();
  }

  /** Returns the median, which is the lower middle value for an even count, or 0 if there are no values. */
  median(): number {
    let left = Math.floor((this.length - 1) / 2);
    for (const [value, count] of [...this.#counts].sort(([x], [y]) => x - y)) {
      if (left < count) return value;
      left -= count;
    }
    return 0;
  }

  #round(): void {
    this.#isRounding = true;
    const before = this.#counts;
    this.#counts = new Map();
    for (const [value, count] of before)
      this.#counts.set(rounded(value), (this.#counts.get(rounded(value)) ?? 0) + count);
  }
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}
