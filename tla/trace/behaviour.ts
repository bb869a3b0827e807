/** A recorded run as the behaviour of its specification: the states that it went through, for tools that read those. */
import type { Value } from "../values/types.ts";
import type { Observation, TraceMapping } from "./mapping.ts";
import { actionsOf, type State, type TraceModel } from "./trace-model.ts";
import { startValidation } from "./validate.ts";

export type Behaviour = {
  readonly variables: readonly string[];
  /** `action`: the step that led there; undefined for the first state. */
  readonly states: readonly {
    readonly action: { readonly name: string } | undefined;
    readonly values: readonly Value[];
  }[];
  /** The step that the specification does not allow, if the behaviour ends before the run does. */
  readonly mismatch: string | undefined;
};

/**
 * The states up to the end of the run or its first mismatch. Null if the observations do not determine them, because
 * the mapping has hidden steps or several states match.
 */
export function behaviourOf(trace: TraceModel, observations: Iterable<Observation>): Behaviour | null {
  if (!hasEveryStep(trace.mapping)) return null;
  const validation = startValidation(trace);
  const states: Behaviour["states"][number][] = [];
  let last: State | undefined;
  for (const observation of observations) {
    if (!validation.observe(observation)) break;
    const [state, ...others] = validation.possible();
    if (state === undefined || others.length > 0) return null;
    if (state === last) continue;
    states.push({
      action: last === undefined ? undefined : { name: nameOf(trace.mapping, observation) },
      values: state,
    });
    last = state;
  }
  const { reason, mismatch } = validation.result();
  return reason === undefined ? { variables: trace.model.variables, states, mismatch: mismatch?.message } : null;
}

function hasEveryStep({ events, hidden = [] }: TraceMapping): boolean {
  return hidden.length === 0 && Object.values(events).every(({ kind }) => kind !== "composed");
}

/** One event may be one of several actions: then it has the event's name. */
function nameOf({ events }: TraceMapping, { event }: Observation): string {
  const mapped = events[event]!; // the validation knows it
  const names = mapped.kind === "action" ? actionsOf(mapped) : [];
  return names.length === 1 ? names[0]! : event;
}
