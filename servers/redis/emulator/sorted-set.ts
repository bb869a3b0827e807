/** A Redis sorted set. Members are ordered by score, and those with equal scores by their bytes. */
export type Scored = { readonly member: string; readonly score: number };

export class SortedSet {
  readonly #scores: Map<string, number> = new Map();
  /** The members in sorted order. Invariant: it has the same members as #scores. */
  readonly #order: Scored[] = [];

  get size(): number {
    return this.#order.length;
  }

  get ordered(): readonly Scored[] {
    return this.#order;
  }

  scoreOf(member: string): number | undefined {
    return this.#scores.get(member);
  }

  set(member: string, score: number): void {
    this.delete(member);
    this.#scores.set(member, score);
    this.#order.splice(this.rankOf({ member, score }), 0, { member, score });
  }

  delete(member: string): boolean {
    const score = this.#scores.get(member);
    if (score === undefined) return false;
    this.#scores.delete(member);
    this.#order.splice(this.rankOf({ member, score }), 1);
    return true;
  }

  /** Returns the number of members that sort before the given member and score, which need not be in the set. */
  rankOf({ member, score }: Scored): number {
    return this.countWhile((each) => each.score < score || (each.score === score && each.member < member));
  }

  /**
   * Counts the leading members that satisfy `isBefore`, by binary search. The predicate must be false for all later
   * members.
   */
  countWhile(isBefore: (each: Scored) => boolean): number {
    let low = 0;
    let high = this.#order.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#order[middle]!)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  static from(members: Iterable<Scored>): SortedSet {
    const set = new SortedSet();
    for (const { member, score } of members) set.set(member, score);
    return set;
  }
}
