/** Numbers of which a median is wanted, counted by value: runs are many, their values few. */

/** Beyond this many different values they are rounded to three digits, which no reader of a median misses. */
const VALUES_MAX = 10_000;

export class Tally {
  #counts: Map<number, number> = new Map();
  #isRounding = false;
  length = 0;
  sum = 0;
  /** How many of them are above zero. */
  positive = 0;

  add(value: number): void {
    this.length++;
    this.sum += value;
    if (value > 0) this.positive++;
    const kept = this.#isRounding ? rounded(value) : value;
    this.#counts.set(kept, (this.#counts.get(kept) ?? 0) + 1);
    if (this.#counts.size > VALUES_MAX && !this.#isRounding) this.#round();
  }

  /** The lower one of two in the middle; 0 without any value. */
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
