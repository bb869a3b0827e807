/** A service whose dots start old: all its states have seen, and removed, the first updates of one actor. */
import type { Causal } from "../crdt/index.ts";
import type { Service } from "./kind.ts";

/** Only one actor is old, because each adds its bytes to every delta. */
const OLD_ACTOR = "n1#1";

/** Leaves a type without a causal context as it is. */
export function agedService<S, O>(service: Service<S, O>, count: number): Service<S, O> {
  const { type } = service;
  if (count === 0 || !("store" in type)) return service;
  const aged = (state: S): S => {
    (state as Causal<unknown>).seen.addRange(OLD_ACTOR, 1, count);
    return state;
  };
  const deltaOf = (state: S, op: O): S => aged(type.deltaOf(state, op));
  return { ...service, type: { ...type, create: () => aged(type.create()), deltaOf } };
}
