/** Chooses the steps on the page of an invalid history: the end of its longest valid order, or a cycle of transactions. */
import type { LongestOrder } from "../../../checkers/checker.ts";
import { type PlainJson, show } from "../../../checkers/history.ts";
import { plainSentence } from "../../../checkers/marked-values.ts";
import type { Evidence } from "../../../checkers/verdict.ts";
import { counted } from "../../../runtime/text/numbers.ts";

/** Each step has an entry of its operation, and a note that follows the operation's text. */
export type HistorySteps = {
  readonly heading: string;
  readonly isCycle: boolean;
  readonly steps: readonly { readonly entry: number; readonly note: string }[];
};

const ORDER_STEPS_MAX = 6;
const STATE_LENGTH_MAX = 200;

const DEPENDENCIES: { readonly [type: string]: string } = {
  ww: "overwrites its write",
  wr: "reads its write",
  rw: "overwrites what it read",
  realtime: "begins after it has completed",
  process: "follows it in the same process",
};

export function orderSteps({ operations, stateAfter, failing, isProven }: LongestOrder): HistorySteps {
  const state = (count: number): string => plainSentence(stateAfter(count)).slice(0, STATE_LENGTH_MAX);
  const from = Math.max(0, operations.length - ORDER_STEPS_MAX);
  const steps = operations.slice(from).map(({ call }, i) => ({ entry: call, note: `state: ${state(from + i + 1)}` }));
  const ofKey = failing.key === undefined ? "" : ` of key ${failing.key}`;
  const size = `${from > 0 ? `the last ${steps.length} of ` : ""}${counted(operations.length, "operation")}`;
  return {
    heading: `Longest valid order${ofKey}${isProven ? "" : " that was found"}: ${size}`,
    isCycle: false,
    steps: [...steps, { entry: failing.call, note: `cannot follow the state: ${state(operations.length)}` }],
  };
}

/** A cycle in the details of a verdict on transactions (checkers/isolation/report.ts). */
type Cycle = { readonly cycle?: readonly number[]; readonly steps: readonly { type: string; key?: PlainJson }[] };

/** Returns the first cycle of the evidence, or undefined if it has none. */
export function cycleSteps({ kinds = [], details }: Evidence): HistorySteps | undefined {
  for (const kind of kinds) {
    const { cycle, steps }: Cycle = Object(details).anomalies?.[kind]?.[0] ?? {};
    if (cycle === undefined) continue;
    const length = new Set(cycle).size;
    return {
      heading: `${kind}: a cycle of ${length} transactions, each of which must precede the next`,
      isCycle: true,
      steps: steps.map(({ type, key }, i) => {
        const dependency = `${DEPENDENCIES[type] ?? "depends on it"} (${type}${key === undefined ? "" : `, key ${show(key)}`})`;
        return { entry: cycle[i]!, note: `step ${((i + 1) % length) + 1} ${dependency}` };
      }),
    };
  }
  return undefined;
}
