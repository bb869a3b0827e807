/**
 * A size-limited log of a document's recent updates. A peer that is slightly behind receives these updates, which is
 * cheaper than merging a state. The log is never saved. Updates whose content has since been deleted are not sent
 * (deleted-content.ts).
 */
import type { Clock } from "../causal/clock.ts";
import type { Encoded } from "./format.ts";

export class ChangeLog {
  // Invariant: holds distinct committed updates in causal order. It can have gaps, because merged states and oversized
  // updates are not logged.
  #changes: Encoded[] = [];
  /** The number of evicted updates at the start of `#changes`. They are removed in batches, because a shift is slow. */
  #evicted = 0;
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(change: Encoded): void {
    if (change.bytes.length > this.#bytesMax) return;
    this.#changes.push({ actor: change.actor, sequence: change.sequence, bytes: change.bytes });
    this.#bytes += change.bytes.length;
    while (this.#bytes > this.#bytesMax) this.#bytes -= this.#changes[this.#evicted++]!.bytes.length;
    if (2 * this.#evicted > this.#changes.length) {
      this.#changes = this.#changes.slice(this.#evicted);
      this.#evicted = 0;
    }
  }

  /** True if the log has exactly `count` updates, which have at most `bytesMax` bytes together. */
  holdsAll(count: number, bytesMax: number): boolean {
    return this.#changes.length - this.#evicted === count && this.#bytes <= bytesMax;
  }

  /**
   * Returns the updates in version `ours` that version `theirs` lacks, in causal order. Returns null if the log no
   * longer has all of them.
   */
  between(theirs: Clock, ours: Clock): Encoded[] | null {
    let count = 0;
    for (const { actor, counter } of ours.entries) count += Math.max(0, counter - theirs.get(actor));
    const missing: Encoded[] = [];
    for (let i = this.#changes.length - 1; missing.length < count; i--) {
      if (i < this.#evicted) return null;
      const change = this.#changes[i]!;
      if (!theirs.has(change.actor, change.sequence)) missing.push(change);
    }
    return missing.reverse();
  }
}
