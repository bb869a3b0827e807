/**
 * Generates concurrent histories that are linearizable by construction, to test that a checker or a model accepts them.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import type { Arbitrary } from "fast-check";
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { fastCheck } from "./library.ts";

/** A call of the operation `f` with the argument `value`, on `key` if the object has keys. */
export type Invocation = { readonly f: string; readonly key?: string; readonly value: PlainJson };

export type HistoriesOptions<State> = {
  /** Generates the operations that clients invoke. */
  readonly invocations: Arbitrary<Invocation>;
  /** The state of the object before the first operation. */
  readonly initial: State;
  /** The sequential specification: returns the next state and the operation's result. It must not mutate `state`. */
  readonly apply: (state: State, invocation: Invocation) => { readonly state: State; readonly value: PlainJson };
  /** The maximum number of operations in a history. Default: 20. */
  readonly operationsMax?: number;
};

/**
 * The time between the points at which consecutive operations take effect. Each operation begins and ends within three
 * such steps of its point.
 */
const STEP_US = 10;
const MARGIN_US_MAX = 3 * STEP_US;

/**
 * Generates concurrent histories that are linearizable by construction, so a checker or model must accept them all.
 * Each operation has its own process. An operation that ends with `fail` had no effect; one that ends with `info` may
 * have taken effect. Histories shrink towards fewer operations, less overlap and `ok` outcomes.
 */
export function histories<State>(options: HistoriesOptions<State>): Arbitrary<HistoryEvent[]> {
  refuseUnknown("histories", options, { names: "invocations initial apply operationsMax" });
  const fc = fastCheck();
  const { invocations, initial, apply, operationsMax = 20 } = options;
  const marginUs = fc.integer({ min: 1, max: MARGIN_US_MAX });
  const operation = fc.record({
    invocation: invocations,
    beforeUs: marginUs,
    afterUs: marginUs,
    type: fc.constantFrom("ok", "ok", "ok", "ok", "fail", "info"),
    isLost: fc.boolean(),
  });
  return fc.array(operation, { minLength: 1, maxLength: operationsMax, size: "max" }).map((operations) => {
    let state = initial;
    const entries = operations.flatMap(({ invocation, beforeUs, afterUs, type, isLost }, process) => {
      const effect = apply(state, invocation);
      if (type === "ok" || (type === "info" && !isLost)) state = effect.state;
      const atUs = MARGIN_US_MAX + process * STEP_US;
      return [
        { ...invocation, process, type: "invoke" as const, timeUs: atUs - beforeUs },
        {
          ...invocation,
          process,
          type,
          timeUs: atUs + afterUs,
          value: type === "ok" ? effect.value : invocation.value,
        },
      ];
    });
    return entries.sort((x, y) => x.timeUs - y.timeUs).map((entry, index) => ({ ...entry, index }));
  });
}
