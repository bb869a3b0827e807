/** The operations that clients of the KV store invoke, and their outcomes. */

/** An operation on one key. Keys and values are strings. */
export type KvOperation =
  /** Reads a key. With `isStaleOk`, any server replies from its local state, so the read is not linearizable. */
  | { readonly f: "get"; readonly key: string; readonly isStaleOk?: boolean }
  | { readonly f: "put"; readonly key: string; readonly value: string }
  | { readonly f: "delete"; readonly key: string }
  /** Compare-and-set: writes `to` if the key has the value `from`. A `from` of null requires that the key is absent. */
  | { readonly f: "cas"; readonly key: string; readonly value: readonly [from: string | null, to: string] };

/** The outcome of an operation, in the form that a scenario's client returns. */
export type Outcome =
  /**
   * The operation completed. `value` is the result of a get, and is null for an absent key and for writes. `result` is
   * true if a cas wrote its value.
   */
  | { readonly type: "ok"; readonly value: string | null; readonly result?: boolean }
  /** The operation definitely had no effect. */
  | { readonly type: "fail"; readonly error: string }
  /** The outcome is unknown: the operation may have taken effect, or may do so later. */
  | { readonly type: "info"; readonly error: string };

/**
 * Throws RangeError for an unhandled operation. Call it after the last case, so that the compiler checks that the cases
 * are exhaustive.
 */
export function refuseOperation(operation: never, place: string): never {
  const name = (operation as { readonly f?: string }).f ?? operation;
  throw new RangeError(`${place} does not know the operation ${JSON.stringify(name)}.`);
}
