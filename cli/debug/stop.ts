/** Chooses the event in which a replay stops for the debugger. */
import type { Debugger } from "node:inspector";
import * as path from "node:path";
import { firstWrong } from "../../run/verdict/first-wrong.ts";
import type { RunOptions } from "../../run/run-options.ts";
import { WORKLOAD_START_US } from "../../run/timeline.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { layerOf } from "../../runtime/sources/layers.ts";
import { wrongRecord } from "../../explain/story/focus/violation.ts";
import { nodeRecordsBefore, causalTrace } from "../../explain/trace/causes.ts";
import type { Moment } from "./events.ts";
import type { IsWanted, Probe } from "./probe.ts";

export type Replay = {
  readonly scenario: Scenario;
  /** Executes the replayed run with its input and options. `more` adds or overrides options. */
  readonly run: (scenario: Scenario, more?: RunOptions) => Promise<RunOutcome>;
  /**
   * The root folder of the Seedbed code that executes the run. It is used to distinguish Seedbed's files from the
   * user's.
   */
  readonly root: string;
};

/**
 * The event in which the debugger stops, with its breakpoint locations. `remark` explains the choice of event, or is
 * empty if that is obvious.
 */
export type Stop = Moment & { readonly entries: readonly Debugger.Location[]; readonly remark: string };

/**
 * Maximum number of events searched for the user's code: at the start of the run, on each side of a given event, or
 * among the causes of a violation.
 */
const NEAR_MAX = 12;

/**
 * Returns where the debugger should stop. If `breakAt` is null, that is the first line of the user's code in the run,
 * or null if there is none. Throws UsageError.
 */
export async function findStop(
  probe: Probe,
  replay: Replay,
  breakAt: number | "violation" | null,
): Promise<Stop | null> {
  const { scenario, run, root } = replay;
  const search = async (events: readonly number[], more?: RunOptions): Promise<Stop | undefined> => {
    const executed = await probe.executed(scenario, (each) => run(each, more), events);
    for (const isWanted of preferences(root))
      for (const each of executed) {
        const entries = probe.entries(each, isWanted);
        if (entries.length > 0) return { event: each.event, host: each.host, timeMs: each.timeMs, entries, remark: "" };
      }
    return undefined;
  };
  const steps = Array.from({ length: NEAR_MAX }, (_, i) => i + 1);
  // Run only until the hosts have booted and loaded their programs. The rest of the run may contain the endless loop
  // that the user is debugging.
  if (breakAt === null) return (await search(steps, { untilUs: WORKLOAD_START_US - 1 })) ?? null;
  const outcome = await run(scenario, { isTracing: true });
  if (breakAt === "violation") {
    const { events, remarkOn } = violationIn(scenario, outcome);
    const stop = await search(events);
    if (stop !== undefined) return { ...stop, remark: remarkOn(stop.event) };
    throw new UsageError(
      "--break-at violation: neither the violation nor the events that led to it run any of your code.",
    );
  }
  const { events } = outcome.result;
  if (breakAt > events)
    throw new UsageError(`--break-at ${breakAt}: there is no such event. The run has events 1 to ${events}.`);
  const stop = await search([breakAt]);
  if (stop !== undefined) return stop;
  const near = await search(steps.flatMap((by) => [breakAt - by, breakAt + by]));
  const actions = new Set(outcome.trace.filter(({ event }) => event === breakAt).map(({ action }) => action));
  throw new UsageError(
    `--break-at ${breakAt}: this event${actions.size === 0 ? "" : ` (${[...actions].join(", ")})`} runs none of your code.` +
      (near === undefined ? "" : ` The nearest that does is ${near.event}, on ${near.host ?? "no host"}.`),
  );
}

/**
 * Returns the filters for the files in which to stop, best first: the user's own files, and then the packages that
 * guests load and Seedbed's built-in systems.
 */
function preferences(root: string): readonly IsWanted[] {
  const nameOf = (file: string): string => path.relative(root, file).split(path.sep).join("/");
  const isOfTool = (file: string): boolean => layerOf(nameOf(file)) !== undefined;
  const isInPackage = (file: string): boolean => file.split(path.sep).includes("node_modules");
  return [
    (file) => !isOfTool(file) && !isInPackage(file),
    (file, isOfGuest) => (isOfTool(file) ? /^(systems(?!\/kit\/)|scenarios)\//.test(nameOf(file)) : isOfGuest),
  ];
}

/**
 * Returns the candidate events in which to stop for `--break-at violation`, best first, and a function that explains
 * the choice of one.
 */
function violationIn(
  scenario: Scenario,
  outcome: RunOutcome,
): { events: readonly number[]; remarkOn: (event: number) => string } {
  const { trace, result } = outcome;
  if (result.verdict !== "failed")
    throw new UsageError(`--break-at violation: the run has no violation; its verdict is ${result.verdict}.`);
  const end = wrongRecord(outcome, firstWrong(scenario, outcome));
  if (end === null)
    throw new UsageError(
      "--break-at violation: this failure has no violating event: it was detected at the end of the run. Give the number of a step that `explain` prints.",
    );
  const causal = causalTrace(trace);
  const causesOf = (last: number): number[] => {
    const chain: number[] = [];
    for (let at = last; at >= 0 && chain.length < 8 * NEAR_MAX; at = causal.causes[at]!) chain.push(at);
    return chain;
  };
  // Prefer the node that sent the wrong response to the client that received it, because the node has the state that
  // explains the response.
  const act = nodeRecordsBefore(causal, end)[0] ?? end;
  const before = causesOf(act);
  const elsewhere = before.findIndex((at) => trace[at]!.host !== trace[act]!.host);
  const sending = act === end ? [] : before.slice(0, elsewhere < 0 ? undefined : elsewhere);
  const eventsOf = (records: readonly number[]): number[] => [...new Set(records.map((at) => trace[at]!.event))];
  const { event: wrong, host } = trace[end]!;
  const remarkOn = (event: number): string => {
    if (event === wrong) return "";
    return eventsOf(sending).includes(event)
      ? `It leads to the wrong response that ${host} receives in event ${wrong}.`
      : `It leads to the violation in event ${wrong}, which runs none of your code.`;
  };
  return { events: eventsOf([...sending, ...causesOf(end)]).slice(0, NEAR_MAX), remarkOn };
}
