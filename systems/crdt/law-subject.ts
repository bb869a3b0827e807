/** What the laws need to know of a type, and the draws that decide a history. */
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
  /** What a reader sees, as plain data. */
  view(state: S): unknown;
  /** What a reader must see after these updates, computed from the history alone. */
  specify?(history: readonly HistoryUpdate<O>[]): unknown;
  /** Operations converge only when delivered in causal order. */
  readonly needsCausalOrder?: boolean;
};

export function isSubset(part: ReadonlySet<number>, whole: ReadonlySet<number>): boolean {
  for (const index of part) if (!whole.has(index)) return false;
  return true;
}
