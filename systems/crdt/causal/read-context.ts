/**
 * Read contexts: a record of the updates that a read saw, so that a later write or remove affects exactly those and
 * nothing newer.
 *
 * A context is valid only for the key that was read. Using one key's context to remove another would silently lose
 * updates, which is a documented pitfall of rust-crdt. So a context names its subject, and the mutators reject a
 * context with another subject.
 */
import type { Clock } from "./clock.ts";
import { CrdtError, violation } from "../violation.ts";

/** The `subject` of a read context that covers a whole set, map or register, instead of one key or member. */
export const WHOLE: unique symbol = Symbol.for("seedbed.crdt.whole");
export type Subject = string | number | typeof WHOLE;

/**
 * The result of a read, with its causal context. Pass it to `removeAfter` or `putAfter` to affect only what the read
 * saw.
 */
export type ReadContext<V> = {
  /** The value that the read returned. */
  readonly value: V;
  /** The clock of the updates that produced the value. A remove or write based on this read cancels these updates. */
  readonly removes: Clock;
  /** The version vector of all updates that the replica had seen at the time of the read. */
  readonly seen: Clock;
  /** The key or member that was read, or `WHOLE`. */
  readonly subject: Subject;
};

/**
 * Returns the clock for a remove of `subject`. Throws CrdtError "foreign-context" if the context belongs to another
 * subject.
 */
export function deriveRemove(context: ReadContext<unknown>, subject: Subject): Clock {
  if (context.subject === subject || context.subject === WHOLE) return context.removes.copy();
  const read = JSON.stringify(context.subject.toString());
  throw new CrdtError(
    violation("foreign-context", `the context was read from ${read}, not from ${JSON.stringify(subject.toString())}.`),
  );
}
