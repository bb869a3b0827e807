/** The recent updates of a document, from which it serves a peer that is not far behind. */
import type { Clock } from "../causal/clock.ts";
import type { Encoded } from "./format.ts";

export class ChangeLog {
  // Invariant: distinct committed updates, in causal order. Merged snapshots and large updates leave gaps.
  readonly #changes: Encoded[] = [];
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get changes(): readonly Encoded[] {
    return this.#changes;
  }

  add(change: Encoded): void {
    if (change.bytes.length > this.#bytesMax) return;
    this.#changes.push(change);
    this.#bytes += change.bytes.length;
    while (this.#bytes > this.#bytesMax) this.#bytes -= this.#changes.shift()!.bytes.length;
  }

  /** Adds the updates that came with a snapshot of the version `theirs`. None of them may be in the log. */
  merge(news: readonly Encoded[], theirs: Clock): void {
    const ours = this.#changes.splice(0);
    const isKnown = ({ actor, sequence }: Encoded): boolean => theirs.has(actor, sequence);
    this.#bytes = 0;
    // The updates that the sender lacks go last, or its log could push them out just before it asks for them.
    const ordered = ours.filter(isKnown).concat(
      news,
      ours.filter((change) => !isKnown(change)),
    );
    for (const change of ordered) this.add(change);
  }

  /** The updates of `ours` that `theirs` lacks, or null if the log no longer has all of them. */
  between(theirs: Clock, ours: Clock): Encoded[] | null {
    let count = 0;
    for (const { actor, counter } of ours.entries) count += Math.max(0, counter - theirs.get(actor));
    const missing: Encoded[] = [];
    for (let i = this.#changes.length - 1; missing.length < count; i--) {
      const change = this.#changes[i];
      if (change === undefined) return null;
      if (!theirs.has(change.actor, change.sequence)) missing.push(change);
    }
    return missing.reverse();
  }
}
