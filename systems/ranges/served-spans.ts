/**
 * Tracks which keys a node has served without another node serving them in between, across splits, merges and its own
 * successive leases. A service may carry its in-memory state for such keys from one lease period to the next.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { intersection, type Span } from "./keys.ts";
import type { RangeState } from "./state.ts";

/** Records that this node was the last to serve `span`, as of the range's lease number `sequence`. */
type ServedSpan = { readonly sequence: number; readonly span: Span };

export class ServedSpans {
  readonly #byRange = new Map<number, ServedSpan>();

  /**
   * Called when a lease period starts. Returns the part of the range that this node was also the last to serve, or
   * null.
   */
  open({ descriptor, lease }: RangeState): Span | null {
    const before = this.#byRange.get(descriptor.id);
    this.#byRange.set(descriptor.id, { sequence: lease.sequence, span: descriptor });
    return before !== undefined && lease.sequence <= before.sequence + 1 ? intersection(before.span, descriptor) : null;
  }

  /**
   * Called when this node proposes a split. Records that it last served the keys of the new right range, whose lease
   * sequence starts at 0.
   */
  noteSplit({ descriptor }: RangeState, key: Bytes, right: number): void {
    this.#byRange.set(right, { sequence: 0, span: { start: key, end: descriptor.end } });
  }

  /**
   * Called when this node proposes a merge. If it was also the last to serve the right range, records that it last
   * served both.
   */
  noteMerge({ descriptor, lease }: RangeState, right: RangeState): void {
    if (this.#byRange.get(right.descriptor.id)?.sequence !== right.lease.sequence) return;
    const span = { start: descriptor.start, end: right.descriptor.end };
    this.#byRange.set(descriptor.id, { sequence: lease.sequence, span });
  }

  forget(range: number): void {
    this.#byRange.delete(range);
  }
}
