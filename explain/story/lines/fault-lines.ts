/** Builds the lines of an explanation that show its faults. */
import type { RunOutcome } from "../../../run/result.ts";
import { recordsOf, typed } from "../../../sim/trace-records.ts";
import type { Suspect } from "../../reruns/without.ts";
import { describeRecord } from "../../trace/describe.ts";
import { ownType } from "../../trace/rpc-calls.ts";
import { childrenHitBy, strikesOf, variantOf } from "../faults.ts";
import type { Focus } from "../focus/focus.ts";
import { hasName, type Line, lineAt } from "./line.ts";
import { listed, ms } from "./words.ts";

export type FaultLine = {
  readonly line: Line;
  /** The indexes of the trace records at which the fault begins and, if it lasts, ends. */
  readonly places: readonly number[];
  /**
   * For an action, the next state change on its host, because the action's name does not show what it did. Otherwise
   * undefined.
   */
  readonly change: Line | undefined;
  readonly isNeeded: boolean;
  readonly isAction: boolean;
};

type Words = { readonly places: number[]; readonly text: string; readonly actors?: readonly string[] };

const FAULTS_MAX = 5;

/**
 * Returns the lines for the needed faults (`suspects`) and the `others` in the plan. If there are too many, it prefers
 * faults that affected a message with the violation's values.
 */
export function faultLinesOf(
  outcome: RunOutcome,
  suspects: readonly Suspect[],
  others: readonly number[],
  lines: readonly Line[],
  { until, values }: Focus,
): FaultLine[] {
  const affected = lines.filter(
    ({ message, data }) => message?.fates.length && values.some((value) => hasName(data, value)),
  );
  const relevanceOf = ({ places: [from = 0, to = from] }: FaultLine): number =>
    Number(affected.some(({ at }) => at > from && at < to));
  const spare = others.filter((index) => !suspects.flat().includes(index));
  // Each needed fault of the plan has a step. Only lost messages and the other faults may be too many.
  const groups = [spare, ...suspects].map((suspect) =>
    strikesOf(suspect, outcome.trace)
      .map((strike) => {
        const { places, text, actors } = wordsOf(outcome, outcome.trace.indexOf(strike));
        const line = lineAt(outcome.trace, places[0]!, "fault", text);
        const change =
          actors && lines.find(({ at, changes }) => at > line.at && at < until && actors.includes(changes!));
        return { line, places, change, isNeeded: suspect !== spare, isAction: actors !== undefined };
      })
      // A needed fault may follow the violating call, and undo what that call saw.
      .filter(({ line, isNeeded }) => line.at < until || isNeeded)
      .sort((x, y) => relevanceOf(x) - relevanceOf(y))
      .slice(-FAULTS_MAX),
  );
  return groups.flat().sort((x, y) => x.line.at - y.line.at);
}

function wordsOf({ trace, result }: RunOutcome, at: number): Words {
  const record = typed(trace)[at]!;
  if (record.action !== "nemesis.strike") {
    const data = {
      ...record.data,
      type: record.action === "net.drop" || record.action === "net.late" ? ownType(record.data) : null,
    };
    return { places: [at], text: `${record.host} ${describeRecord({ ...record, data })}` };
  }
  const { fault, kind, hosts = [], links = [] } = record.data;
  const [effect, heal] = (["nemesis.effect", "nemesis.heal"] as const).map((action) =>
    recordsOf(trace, action).find(({ data }) => data.fault === fault),
  );
  const planned = result.input.plan!.faults[fault]!;
  const { remarks, lasts } = variantOf(planned);
  const children = childrenHitBy(record.data, trace);
  const where = listed(children.length > 0 ? children : [...hosts, ...links], 6);
  if (planned.kind === "action")
    return { places: [at], text: `the action ${planned.name} begins on ${where}`, actors: hosts };
  const text = `${kind}${where === "" ? "" : ` of ${where}`}`;
  if (lasts === "span" && heal !== undefined)
    return { places: [at, heal.at], text: `${text} until ${ms(heal.timeUs)}${remarks}` };
  return { places: [lasts === "instant" ? (effect?.at ?? at) : at], text: text + remarks };
}
