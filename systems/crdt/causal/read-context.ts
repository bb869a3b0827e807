/**
 * Causal contexts: what a read saw, kept with the value so that a later write or remove speaks about exactly that.
 *
 * A remove made of a read removes what was read and nothing newer. A context belongs to what it was read from: using
 * the context of one key to remove another would silently lose updates (a documented trap of rust-crdt), so it names
 * its subject and the mutators refuse a foreign one.
 */
import type { Actor, Clock, Dot } from "./clock.ts";
import { CrdtError, violation } from "../violation.ts";

/** The subject of a context that was read from a whole set or map. */
export const WHOLE: unique symbol = Symbol("whole");
export type Subject = string | number | typeof WHOLE;

/** The result of a read, with what `removeAfter` and `putAfter` need to affect only what it saw. */
export type ReadContext<V> = {
  /** What was read. */
  readonly value: V;
  /** The updates that produced the value, which a remove of it must cover. */
  readonly removes: Clock;
  /** Everything seen at the time of the read. */
  readonly seen: Clock;
  /** The key or member that was read, or `WHOLE`. */
  readonly subject: Subject;
};

/** Returns the dot for this actor's next update after the read. Valid only on the actor's own, up-to-date replica. */
export function deriveDot(context: ReadContext<unknown>, actor: Actor): Dot {
  return context.seen.next(actor);
}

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
