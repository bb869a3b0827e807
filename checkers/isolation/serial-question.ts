/** Types shared by the search for a serial or snapshot-isolation order of transactions. */

export type OrderKind = "none" | "process" | "realtime";

export type SerialQuestion = {
  readonly isSnapshot: boolean;
  /** The order that a solution must also respect: none, each process's order, or both process and real-time order. */
  readonly order: OrderKind;
};

/** An order of the starts and commits of transactions. Transaction t starts at "moment" 2t and commits at 2t + 1. */
export type Moments = readonly number[];

/** The reason why one start or commit of a transaction must precede another. */
export type Reason =
  | { readonly kind: "own" | "session" | "realtime" | "promise" }
  | { readonly kind: "read" | "write" | "initial"; readonly key: number }
  | { readonly kind: "overwritten" | "unseen"; readonly key: number; readonly reader: number; readonly other: number };

/**
 * An ordering that every solution must have: `from` precedes `to`. Both are Moments; for serializability, they are
 * always starts.
 */
export type ForcedPair = { readonly from: number; readonly to: number; readonly reason: Reason };
