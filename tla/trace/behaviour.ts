/**
 * Converts a recorded run to the sequence of specification states that it passed through, for export to other tools.
 */
import type { Value } from "../values/types.ts";
import type { Observation, TraceMapping } from "./mapping.ts";
import { actionsOf, type State, type TraceModel } from "./trace-model.ts";
import { startValidation } from "./validate.ts";

export type Behaviour = {
  readonly variables: readonly string[];
  /** The states in order. `action` is the step that led to a state, and is undefined for the first. */
  readonly states: readonly {
    readonly action: { readonly name: string } | undefined;
    readonly values: readonly Value[];
  }[];
  /**
   * The message about the step that the specification does not allow, if the run has one. `states` ends before that
   * step.
   */
  readonly mismatch: string | undefined;
};

/**
 * Returns the specification's states for a run, up to its end or its first mismatch. Null if the observations do not
 * determine them, because the mapping has hidden or composed steps, or several states match.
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

/** Returns the name of the action for an event, or the event's own name if it does not map to exactly one action. */
function nameOf({ events }: TraceMapping, { event }: Observation): string {
  const mapped = events[event]!; // validation has accepted this event
  const names = mapped.kind === "action" ? actionsOf(mapped) : [];
  return names.length === 1 ? names[0]! : event;
}
