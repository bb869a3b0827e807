/** Warnings about a model that accepts more than its author meant. Such a model is legal, so it gets its verdict. */
import { Meter } from "../../budget.ts";
import { type HistoryEvent, type Operation, type PlainJson, show } from "../../history.ts";
import type { State } from "./data.ts";
import { ModelError } from "./model.ts";
import type { Branch, Steps } from "./steps.ts";

/** For each function. */
const TRIES_MAX = 40;

/** To be called after the search. `refused` are some of the calls that the participants have refused. */
export function doubtsAbout(steps: Steps, calls: readonly Operation[], refused: readonly HistoryEvent[]): string[] {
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
      // The call has not happened in this state, so the model need not cope with it.
      if (error instanceof ModelError) return {};
      throw error;
    }
  };
  const doubts = new Set<string>();
  for (const { state, operation, answer } of steps.vague.values()) {
    const { f, input, output } = operation;
    // The results that the predicate is looking for are probably among the parts of the state.
    const queue: unknown[] = [state.value];
    for (const each of queue)
      if (queue.length < TRIES_MAX && typeof each === "object" && each !== null)
        queue.push(
          ...[...(Symbol.iterator in each ? (each as unknown[]) : Object.values(each))].slice(0, TRIES_MAX / 4),
        );
    const results = calls.flatMap((each) => (each.f === f && !each.isPending ? [each.output] : []));
    const isTelling = (other: PlainJson): boolean => {
      const { answer: given } = tried(state, f, input, other);
      // An assignment returns the result itself, which may be 0 or null. Unlike `result && …`, it rejects nothing.
      return answer === output ? given === false && Boolean(other) : Boolean(given);
    };
    if (![...(queue as PlainJson[]), ...results.slice(-TRIES_MAX)].some(isTelling)) continue;
    const shown = answer === undefined || Number.isNaN(answer) ? `${answer}` : show(answer as PlainJson);
    doubts.add(`model.${f}: its predicate returns ${shown} for some results, which accepts them. Only false rejects.`);
  }
  for (const { f, value } of refused)
    if (steps.samples.some((state) => tried(state, f, value, null).expected === "refused"))
      doubts.add(`model.${f}: it returns "refused", but calls with that result are not checked. Use another value.`);
  return [...doubts];
}
