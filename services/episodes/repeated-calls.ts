/** Recognizes a call to an outside service that was made more often than the data accounts for. */
import type { Effect } from "../../checkers/states/effect.ts";
import { isKeyed, methodOf, type Step } from "../flows/flow.ts";
import type { Mismatch } from "./execution.ts";

export const CALL_REMEDY =
  "send an idempotency key that every retry repeats, such as the id of the order or the client's own key.";

/**
 * The route of that call. The first reference is one execution of the step. A plain POST may take effect twice, if it
 * also has its rows twice. A call that only this execution makes, such as a refund, may undo the other.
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
