/**
 * Which keys a node has served without interruption, across splits, merges and its own successive leases. A service may
 * keep in memory what it knows of such keys from one tenure to the next.
 */
import type { Bytes } from "../kit/byte-string.ts";
import { intersection, type Span } from "./keys.ts";
import type { RangeState } from "./state.ts";

/** No other node has served `span` since this one did, up to the range's lease number `sequence`. */
type Charge = { readonly sequence: number; readonly span: Span };

export class Custody {
  readonly #charges = new Map<number, Charge>();

  /** A tenure begins. Returns the whole keys of the range that this node was the last to serve, if any. */
  open({ descriptor, lease }: RangeState): Span | null {
    const before = this.#charges.get(descriptor.id);
    this.#charges.set(descriptor.id, { sequence: lease.sequence, span: descriptor });
    return before !== undefined && lease.sequence <= before.sequence + 1 ? intersection(before.span, descriptor) : null;
  }

  /** The tenure has ended with the proposal of a split. The right half starts without a lease. */
  noteSplit({ descriptor }: RangeState, key: Bytes, right: number): void {
    this.#charges.set(right, { sequence: 0, span: { start: key, end: descriptor.end } });
  }

  /** The tenure has ended with the proposal of a merge. */
  noteMerge({ descriptor, lease }: RangeState, right: RangeState): void {
    if (this.#charges.get(right.descriptor.id)?.sequence !== right.lease.sequence) return;
    const span = { start: descriptor.start, end: right.descriptor.end };
    this.#charges.set(descriptor.id, { sequence: lease.sequence, span });
  }

  forget(range: number): void {
    this.#charges.delete(range);
  }
}
