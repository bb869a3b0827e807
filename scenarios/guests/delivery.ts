/**
 * The delivery guarantee to check, for scenarios in which clients `add` unique values, and each finally `read`s its
 * list of values.
 */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check, RunData } from "../../run/scenario.ts";

export type Guarantee = {
  /** If true, a value may be missing from a list even though its add was acknowledged. */
  readonly mayLose?: boolean;
  /** Maximum number of times that a value may occur in one list. Default: 1. */
  readonly timesMax?: number;
  /** If true, all clients must end with equal lists, in the same order. */
  readonly converges?: boolean;
};

const NAME = "delivery";

/**
 * Returns a check that no client's final list contains a value that was never added, and that each list meets the
 * guarantee.
 */
export function delivery(guaranteeOf: (settings: RunData["settings"]) => Guarantee = () => ({})): Check {
  return {
    name: NAME,
    check: ({ history, settings }) => {
      const guarantee = guaranteeOf(settings);
      const adds = history.filter(({ f }) => f === "add");
      const reads = history.filter(({ f, type }) => f === "read" && type === "ok");
      const lines = reads.flatMap((read) => violationsOf(read, adds, guarantee));
      if (guarantee.converges && new Set(reads.map(({ value }) => JSON.stringify(value))).size > 1)
        lines.push("the clients ended with different lists.");
      const judged = adds.filter(({ type }) => type === "invoke").length;
      if (lines.length > 0) return invalidVerdict(NAME, judged, lines);
      if (reads.every((read) => listOf(read).length === 0)) return unknownVerdict(NAME, 0, "no value was read");
      return validVerdict(NAME, judged);
    },
  };
}

const listOf = ({ value }: HistoryEvent): readonly PlainJson[] => value as readonly PlainJson[];

function violationsOf(read: HistoryEvent, adds: readonly HistoryEvent[], guarantee: Guarantee): string[] {
  const { mayLose = false, timesMax = 1 } = guarantee;
  // Maps each value to the last history entry of its add: the outcome, or "invoke" if the add never completed.
  const outcomes = new Map(adds.map(({ value, type }) => [value, type]));
  const lines: string[] = [];
  for (const value of new Set([...outcomes.keys(), ...listOf(read)])) {
    const times = listOf(read).filter((each) => each === value).length;
    const outcome = outcomes.get(value) ?? "fail";
    const who = `process ${read.process}`;
    const what = JSON.stringify(value);
    if (times > 0 && outcome === "fail") lines.push(`${who} got ${what}, which was never added.`);
    else if (times > timesMax) lines.push(`${who} got ${what} ${times} times.`);
    else if (times === 0 && outcome === "ok" && !mayLose)
      lines.push(`${who} never got ${what}, which was acknowledged.`);
  }
  return lines;
}
