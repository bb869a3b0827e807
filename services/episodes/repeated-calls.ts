/** Recognizes a call to an outside service that was made more often than the stored data justifies. */
import type { Effect } from "../../checkers/states/effect.ts";
import { isKeyed, methodOf, type Step } from "../flows/flow.ts";
import type { Mismatch } from "./execution.ts";

export const CALL_REMEDY =
  "send an idempotency key that every retry repeats, such as the id of the order or the client's own key.";

/**
 * Returns the route of an outside call that was wrongly repeated, or undefined. The first reference must be a single
 * execution of the step. A POST without an idempotency key may repeat a call if it also repeats its rows. Nothing is
 * reported if this execution makes an additional kind of call, such as a refund, which may undo the repetition.
 */
export function repeatedCallIn({ found, references }: Mismatch, step: Step): string | undefined {
  const once = references[0]!.effect;
  const countIn = (effect: Effect, name: string): number =>
    effect.reduce((sum, { collection, isAdded }) => sum + (collection.name === name ? (isAdded ? 1 : -1) : 0), 0);
  const more = found
    .map(({ collection }) => collection)
    .filter(({ name }) => countIn(found, name) > countIn(once, name));
  const calls = more.filter(({ isOutside }) => isOutside);
  const mayRepeat = !["PUT", "DELETE"].includes(methodOf(step)) && !isKeyed(step);
  if ((mayRepeat && calls.length < more.length) || calls.some(({ name }) => countIn(once, name) === 0))
    return undefined;
  return calls[0]?.name;
}
