/** The check of scenarios in which clients `add` unique values, and in the end each `read`s the list that it has got. */
import type { HistoryEvent, PlainJson } from "../../checkers/history.ts";
import { invalidVerdict, unknownVerdict, validVerdict } from "../../run/checks.ts";
import type { Check, RunData } from "../../run/scenario.ts";

export type Guarantee = {
  /** Whether a value may be missing although its add was acknowledged. */
  readonly mayLose?: boolean;
  /** How often a list may hold a value. Default: once. */
  readonly timesMax?: number;
  /** Whether all lists must be equal, in their order too. */
  readonly converges?: boolean;
};

const NAME = "delivery";

/** No list holds a value that nobody added, and each keeps the guarantee. */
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
  // The last entry of an add is its outcome, or its invocation where it has none.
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
