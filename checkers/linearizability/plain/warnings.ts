/**
 * Produces warnings about a model that probably accepts more than its author meant. The warnings do not change the
 * verdict.
 */
import { Meter } from "../../budget.ts";
import { type HistoryEvent, type Operation, type PlainJson, show } from "../../history.ts";
import type { State } from "./data.ts";
import { ModelError } from "./model.ts";
import type { Branch, Steps } from "./steps.ts";

/**
 * Limits the alternative results with which one predicate of the model is probed: about this many parts of the state,
 * and this many recorded results.
 */
const TRIES_MAX = 40;

/**
 * Returns warnings about likely mistakes in a model. Call it after the search. `refused` is a sample of the calls that
 * the system refused.
 */
export function modelWarnings(steps: Steps, calls: readonly Operation[], refused: readonly HistoryEvent[]): string[] {
  const meter = new Meter({ stepsMax: Infinity, bytesMax: Infinity });
  const tried = (state: State, f: string, input: PlainJson, output: PlainJson): Branch => {
    const times = { call: 0, return: 0, callUs: 0, returnUs: 0 };
    try {
      return steps.firstBranch(
        state,
        { id: -1, process: 0, f, key: undefined, input, output, isPending: false, ...times },
        meter,
      );
    } catch (error) {
      // This call is hypothetical, so an error of the model in it is not a mistake.
      if (error instanceof ModelError) return {};
      throw error;
    }
  };
  const warnings = new Set<string>();
  for (const { state, operation, answer } of steps.falsyAnswers.values()) {
    const { f, input, output } = operation;
    // Collect parts of the state as candidate results, because the predicate probably accepts one of them.
    const queue: unknown[] = [state.value];
    for (const each of queue)
      if (queue.length < TRIES_MAX && typeof each === "object" && each !== null)
        queue.push(
          ...[...(Symbol.iterator in each ? (each as unknown[]) : Object.values(each))].slice(0, TRIES_MAX / 4),
        );
    const results = calls.flatMap((each) => (each.f === f && !each.isPending ? [each.output] : []));
    const isTelling = (other: PlainJson): boolean => {
      const { answer: given } = tried(state, f, input, other);
      // A predicate that ends in an assignment returns the result itself, which may be 0 or null. Do not warn about
      // that: unlike `result && …`, it never returns false.
      return answer === output ? given === false && Boolean(other) : Boolean(given);
    };
    if (![...(queue as PlainJson[]), ...results.slice(-TRIES_MAX)].some(isTelling)) continue;
    const shown = answer === undefined || Number.isNaN(answer) ? `${answer}` : show(answer as PlainJson);
    warnings.add(
      `model.${f}: its predicate returns ${shown} for some results, which accepts them. Only false rejects.`,
    );
  }
  for (const { f, value } of refused)
    if (steps.samples.some((state) => tried(state, f, value, null).expected === "refused"))
      warnings.add(`model.${f}: it returns "refused", but calls with that result are not checked. Use another value.`);
  return [...warnings];
}
