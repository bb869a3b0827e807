/**
 * A traced run with what a trace leaves out: the nested fields of observations, repeated observations, and marks.
 * Recording only listens, so it changes no digest.
 */
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Sentence } from "../../run/sentences.ts";
import type { Control } from "../../sim/control.ts";
import { type Fields, fieldsOf } from "./fields.ts";
import { type Narrator, narratorOf } from "./sentences.ts";

/** One call of `host.observe` or `host.mark`. */
export type Report = {
  /** The length of the trace when it was made: it follows the record at `at - 1`. */
  readonly at: number;
  readonly event: number;
  readonly timeUs: number;
  readonly host: string;
  readonly kind: string;
  /** Null for a mark. */
  readonly fields: Fields | null;
  /** From the scenario's `sentences`; empty if it has none for this report. */
  readonly sentences: readonly Sentence[];
};

export type Recording = { readonly outcome: RunOutcome; readonly reports: readonly Report[] };

/** Executes a variant of the scenario with a trace, in this process. */
export type TracedExecute = (scenario: Scenario) => Promise<RunOutcome>;

/** Bounds the memory. The latest reports are kept, because they are nearest to the failure. */
const REPORTS_MAX = 100_000;

/** The kinds of observation that a traced run made. */
export function kindsIn({ trace }: RunOutcome): ReadonlySet<string> {
  return new Set(trace.flatMap(({ action, data }) => (action === "host.observe" ? [String(data!["observed"])] : [])));
}

/** `kinds`: the observations to listen to. A run that turns out to make others is executed once more. */
export async function record(
  execute: TracedExecute,
  scenario: Scenario,
  kinds: ReadonlySet<string>,
): Promise<Recording> {
  const reports: Report[] = [];
  const narrator = await narratorOf(scenario);
  const watch: Scenario["watch"] = (control, context, options) => {
    listen(control, kinds, narrator, reports);
    return scenario.watch?.(control, context, options) ?? {};
  };
  const outcome = await execute({ ...scenario, watch });
  const all = new Set([...kinds, ...kindsIn(outcome)]);
  return all.size > kinds.size ? record(execute, scenario, all) : { outcome, reports };
}

function listen({ world }: Control, kinds: ReadonlySet<string>, narrator: Narrator, reports: Report[]): void {
  const add = (host: string, kind: string, value: unknown, fields: Fields | null): void => {
    if (reports.length === REPORTS_MAX) reports.splice(0, REPORTS_MAX / 2);
    const place = { at: world.traceRecords.length, event: world.eventCount, timeUs: world.nowUs };
    reports.push({ ...place, host, kind, fields, sentences: narrator(kind, value, host) });
  };
  for (const kind of kinds) world.onObservation(kind, (host, _boot, value) => add(host, kind, value, fieldsOf(value)));
  const before = world.onPoint;
  world.onPoint = (on, name, incarnation) => {
    if (on === "mark" && incarnation !== null) add(incarnation.hostName, name, null, null);
    before?.(on, name, incarnation);
  };
}
