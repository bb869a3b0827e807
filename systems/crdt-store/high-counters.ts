/**
 * Wraps a CRDT service so that its dots start at a high counter, to test large numbers. Every state behaves as if it
 * had already seen and removed the first updates of one actor.
 */
import type { Causal } from "../crdt/index.ts";
import type { Service } from "./kind.ts";

/** The only actor whose counter starts high. Each further such actor would add bytes to every delta. */
const HIGH_COUNTER_ACTOR = "n1#1";

/**
 * Returns a service whose states have already seen `count` updates of `HIGH_COUNTER_ACTOR`. Returns `service`
 * unchanged if `count` is 0 or the type has no causal context.
 */
export function highCounterService<S, O>(service: Service<S, O>, count: number): Service<S, O> {
  const { type } = service;
  if (count === 0 || !("store" in type)) return service;
  const withHighCounter = (state: S): S => {
    (state as Causal<unknown>).seen.addRange(HIGH_COUNTER_ACTOR, 1, count);
    return state;
  };
  const deltaOf = (state: S, op: O): S => withHighCounter(type.deltaOf(state, op));
  return { ...service, type: { ...type, create: () => withHighCounter(type.create()), deltaOf } };
}
