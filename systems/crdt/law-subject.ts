/**
 * The description of a CRDT type that `checkLaws` needs, and the source of the random choices that generate a test
 * history.
 */
import type { Actor } from "./causal/clock.ts";
import type { CrdtType } from "./crdt.ts";

export type Draw = (bound: number) => number;

/** An update, with the indices of the earlier updates that its actor had seen. */
export type HistoryUpdate<O> = {
  readonly index: number;
  readonly actor: Actor;
  readonly op: O;
  readonly sees: ReadonlySet<number>;
};

export type LawSubject<S, O> = {
  /** The type under test. */
  readonly type: CrdtType<S, O>;
  /** Prepares an operation on the state, or returns null if none is possible. */
  propose(state: S, actor: Actor, draw: Draw): O | null;
  /** Returns the value that a reader of the state sees, as plain data. */
  view(state: S): unknown;
  /** Returns the value that `view` must return after these updates, computed from the history alone. */
  specify?(history: readonly HistoryUpdate<O>[]): unknown;
  /**
   * True if the type's operations converge only when they are delivered in causal order. `checkLaws` then does not
   * apply them in other orders.
   */
  readonly needsCausalOrder?: boolean;
};

export function isSubset(part: ReadonlySet<number>, whole: ReadonlySet<number>): boolean {
  for (const index of part) if (!whole.has(index)) return false;
  return true;
}
