/** The trial run that writes, restarts all hosts of one program at a quiet time, and reads. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { writeTest } from "../../checkers/writes.ts";
import { readTest } from "../definition/floors.ts";
import type { Execute } from "../extension.ts";
import type { RunOutcome } from "../result.ts";
import type { PlannedOperation, Scenario, ScenarioContext } from "../scenario.ts";
import { CALLS_RETURN, PROGRESS, WRITES_ANSWER } from "../verdict/progress.ts";
import { readData } from "../verdict/read-data.ts";
import { provenAtUs } from "../verdict/violation-time.ts";
import { FileUse } from "./file-use.ts";
import { hostsOfRoles, restartOf } from "./restarts.ts";

/** Each participant makes at most `callsMax` calls, within `workUs`. The system then gets `quietUs` to save its data. */
const TRIAL = { callsMax: 12, workUs: 1_000_000, quietUs: 2_000_000 };
/** Only a system that stays busy without recovering needs that many events. */
const EVENTS_MAX = 200_000;
/** The properties whose failure means that the system no longer serves its clients. */
const SERVING: readonly string[] = [...PROGRESS, CALLS_RETURN, WRITES_ANSWER];

export type Restarted = {
  /**
   * What clients saw after the restart. "unseen" means that all checks held, but that no read showed stored data.
   * "untried" means that the run went wrong for another reason.
   */
  readonly data: "kept" | "lost" | "stuck" | "unseen" | "untried";
  /** With "lost" and "stuck", the name of the property that failed. */
  readonly failure?: string;
  readonly files: FileUse | null;
};

/** The profiling run without faults, on which the trial is modelled. `startUs` is when its programs began to work. */
export type Usual = {
  readonly seed: string;
  readonly context: ScenarioContext;
  readonly workload: readonly PlannedOperation[];
  readonly startUs: number;
};

export async function tryRestart(
  { invariants: _, ...scenario }: Scenario,
  usual: Usual,
  { roles, wipes }: { readonly roles: readonly string[]; readonly wipes: boolean },
  execute: Execute,
): Promise<Restarted> {
  const { coldStarts } = scenario.faults;
  const chaosUs = usual.startUs + TRIAL.workUs + (coldStarts === undefined ? TRIAL.quietUs : 0);
  const settings = { ...usual.context.settings, chaosUs };
  const context = { ...usual.context, settings } as ScenarioContext;
  const hosts = hostsOfRoles(roles, context);
  let files = null as FileUse | null;
  const tried: Scenario = {
    ...scenario,
    // A client that crashes when its server restarts says nothing about the data. Ordinary runs report such errors.
    uncaughtIsFailure: false,
    floors: { operationsMin: 1, ...(scenario.floors?.writes && { writes: scenario.floors.writes }) },
    limits: { ...scenario.limits, overtimeUs: 0, isEventsMaxUnknown: true },
    watch: (control, ...rest) => {
      const watch = scenario.watch?.(control, ...rest) ?? {};
      files = new FileUse(control);
      control.onLifecycle((host, change) => {
        if (wipes && change === "down" && hosts.includes(host)) control.host(host).disk.wipe();
      });
      return watch;
    },
    ...(coldStarts && { finalOperations: (it) => afterQuiet(scenario.finalOperations?.(it) ?? []) }),
  };
  const plan = { format: 1, faults: [restartOf(scenario, roles, context)] };
  const input = { seed: usual.seed, settings, plan, workload: firstCalls(usual.workload) };
  const outcome = await execute(tried, input, { eventsMax: EVENTS_MAX, isValidating: false });
  return { ...seenIn(scenario, outcome), files };
}

function firstCalls(workload: readonly PlannedOperation[]): PlannedOperation[] {
  const counts = new Map<number, number>();
  const pauseUsMax = Math.floor(TRIAL.workUs / TRIAL.callsMax);
  return workload
    .filter(({ process }) => counts.set(process, (counts.get(process) ?? 0) + 1).get(process)! <= TRIAL.callsMax)
    .map((operation) => ({ ...operation, afterUs: Math.min(operation.afterUs, pauseUsMax) }));
}

function afterQuiet(reads: readonly PlannedOperation[]): PlannedOperation[] {
  const isFirst = (read: PlannedOperation): boolean => read === reads.find(({ process }) => process === read.process);
  return reads.map((read) => (isFirst(read) ? { ...read, afterUs: read.afterUs + TRIAL.quietUs } : read));
}

function seenIn(scenario: Scenario, outcome: RunOutcome): Omit<Restarted, "files"> {
  const { result, faultWindows, history } = outcome;
  const restartUs = faultWindows.find(({ kind }) => kind === "kill")?.startUs;
  if (restartUs === undefined || provenAtUs(outcome) < restartUs) return { data: "untried" };
  const failed = result.properties.flatMap(({ name, verdict }) => (verdict === "invalid" ? name : []));
  const stuck = failed.find((name) => SERVING.includes(name));
  const failure = stuck ?? failed[0];
  if (failure !== undefined) return { data: stuck === undefined ? "lost" : "stuck", failure };
  if (result.properties.some(({ name }) => name === "bounded")) return { data: "untried" };
  const later = history.filter(({ timeUs }) => timeUs >= restartUs);
  return { data: showsData(scenario, later) ? "kept" : "unseen" };
}

/** True if the workload's checks, which have held, would have noticed a loss in the `later` part of its history. */
function showsData(scenario: Scenario, later: readonly HistoryEvent[]): boolean {
  const { coldStarts } = scenario.faults;
  if (coldStarts?.readsFirst !== true) return coldStarts !== undefined;
  // A model may allow empty reads, as that of a cache does. They then show nothing.
  const isWrite = writeTest(later, scenario.floors?.writes);
  const end = later.findIndex(isWrite);
  const reads = end < 0 ? later : later.slice(0, end);
  return readData(reads, { isWrite, isRead: readTest(scenario) }, Infinity).runsWithData === 1;
}
