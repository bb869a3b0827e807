/** Concurrent histories that are linearizable by construction: what a checker or a model must accept. */
import type { Arbitrary } from "fast-check";
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { fastCheck } from "./library.ts";

export type Invocation = { readonly f: string; readonly key?: string; readonly value: PlainJson };

export type HistoriesOptions<State> = {
  readonly invocations: Arbitrary<Invocation>;
  readonly initial: State;
  /** The sequential object: its next state, and the value of the completion. It must not change `state`. */
  readonly apply: (state: State, invocation: Invocation) => { readonly state: State; readonly value: PlainJson };
  /** Default: 20. */
  readonly operationsMax?: number;
};

/** Operations take effect this far apart, and begin and end up to three such steps away from that. */
const STEP_US = 10;
const MARGIN_US_MAX = 3 * STEP_US;

/**
 * Each operation has a process of its own. One that ends with `fail` had no effect; one that ends with `info` may have
 * had it. Histories shrink to fewer operations that overlap less and succeed.
 */
export function histories<State>(options: HistoriesOptions<State>): Arbitrary<HistoryEvent[]> {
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
