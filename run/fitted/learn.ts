/**
 * Implements `faults.timing: "auto"`, which learns a scenario's profile from up to four kinds of run: one without
 * faults, a busy one for storms and load, one that calls the actions, and one for each program that restarts
 * its hosts. These runs have a fixed seed and fixed settings, so the profile depends only on the scenario, and is the same
 * in every process.
 */
import { BUSIEST } from "../../nemesis/execute/busiest.ts";
import { interrupt, interruptionsOf } from "../../nemesis/draw/chains.ts";
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import { noteSettings } from "../../runtime/processes/progress.ts";
import { networkOf } from "../environment.ts";
import { policyOf } from "../definition/fault-policy.ts";
import type { Around, Execute, Extension } from "../extension.ts";
import { resolveSettings, type Settings } from "../settings.ts";
import { drawsFromProfile, largestSizes, loadsOf, needsProfile } from "./draws.ts";
import { carrying, extensionsIn } from "../scenario-extension.ts";
import { exceedsEvents } from "./event-budget.ts";
import { FileUse } from "./file-use.ts";
import { withCrashes } from "./keeping.ts";
import { tryRestart } from "./restart-trial.ts";
import { type ProfiledRun, Profiler } from "./profiler.ts";
import { sizesOf } from "./sizes.ts";
import { boundsOf, contextOf, resolveInput } from "../resolve.ts";
import { workloadEndUs } from "../timeline.ts";
import type { RunInput, RunResult } from "../result.ts";
import { ScenarioError } from "../definition/scenario-error.ts";
import type { Scenario } from "../scenario.ts";
import { hasHung } from "../stuck/hangs.ts";
import { callsOfActions, withReached } from "./acting.ts";

const SEED = "profile";
/**
 * The length of the profiling run: it ends `afterWorkload` after the workload, but between `min` and `max`. If the
 * programs have not started by then, it is repeated with the length `slow`.
 */
const LENGTH_US = { min: 4_000_000, afterWorkload: 2_000_000, max: 10_000_000, slow: 60_000_000 };
const EVENTS_MAX = 30_000;
/**
 * Budgets of extra events: `busy` for the later profiling runs, beyond the first run's events, and `load` for what a
 * higher load may add to an ordinary run.
 */
const ADDED_EVENTS = { busy: 10_000, load: 25_000 };
/**
 * Smaller profiling budgets for a scenario with small runs, which should give results quickly. `events` limits the
 * first run, and `eventsOfBoth` the first and the busy run together. They suffice if the programs have worked for
 * `workUs`.
 */
const BRIEF = { events: 6_000, eventsOfBoth: 15_000, workUs: 2_000_000 };

/** Returns a profile that another process has learned, or else the result of `learn`. */
type ProfileSource = (learn: () => Promise<Profile>) => Promise<Profile>;

const learned: WeakMap<Scenario, Scenario> = new WeakMap();
const sources: WeakMap<Scenario, ProfileSource> = new WeakMap();

/** Makes the next run that needs the scenario's profile get it from `source`. */
export function setProfileSource(scenario: Scenario, source: ProfileSource): void {
  sources.set(scenario, source);
}

export function fittedTiming(scenario: Scenario): Extension | null {
  if (!needsProfile(scenario)) return null;
  return {
    execute(input, options, execute) {
      if (!drawsFromProfile(input)) return null;
      // Record the settings now, in case the run is killed while it learns. Omit the size, load and `chaosUs`, which
      // depend on the profile.
      const drawn = Object.entries(resolveSettings(scenario, input.seed, input.settings ?? {}));
      const unknown = ["chaosUs", ...Object.keys({ ...loadsOf(scenario, () => 1), ...largestSizes(scenario) })];
      noteSettings(input.seed, Object.fromEntries(drawn.filter(([name]) => !unknown.includes(name))));
      return withProfile(scenario, execute).then((fitted) => execute(fitted, input, options));
    },
  };
}

/**
 * Returns the scenario with its learned profile and a fitted range for `chaosUs`. Returns it unchanged if it needs no
 * profile.
 */
export async function withProfile(scenario: Scenario, execute: Execute): Promise<Scenario> {
  if (!needsProfile(scenario)) return scenario;
  const known = learned.get(scenario);
  if (known !== undefined) return known;
  const source: ProfileSource = sources.get(scenario) ?? ((own) => own());
  sources.delete(scenario);
  const fitted = fittedTo(scenario, await source(() => learn(scenario, execute)));
  learned.set(scenario, fitted);
  return fitted;
}

/**
 * Returns the scenario with this profile, and with a range for `chaosUs` fitted to it. A comparison of costs passes the
 * profile of its baseline.
 */
export function fittedTo(scenario: Scenario, profile: Profile): Scenario {
  const about = "length of the chaos phase, in simulated microseconds; fitted to the programs";
  const chaosUs = { kind: "integer", ...profile.chaosUs, isExtensible: true, about } as const;
  return { ...scenario, settings: { chaosUs, ...scenario.settings }, faults: { ...scenario.faults, profile } };
}

/** Returns the scenario's timing profile, or undefined if this process has not learned it yet. */
export function learnedProfile(scenario: Scenario): Profile | undefined {
  return learned.get(scenario)?.faults.profile;
}

async function learn({ script: _, ...scenario }: Scenario, execute: Execute): Promise<Profile> {
  const chaosUs = scenario.settings?.["chaosUs"] === undefined ? LENGTH_US.max : boundsOf(scenario, "chaosUs").at(-1)!;
  const nodes = boundsOf(scenario, "nodes");
  const clients = boundsOf(scenario, "clients");
  const settings = { nodes: nodes.at(-1)!, clients: clients[clients.length >> 1]!, chaosUs, isBuggified: false };
  const input = { seed: SEED, settings: { ...settings, ...calmSettings(scenario) }, plan: { format: 1, faults: [] } };
  const workload = workloadOf(scenario, input);
  const untilUs = Math.max(
    LENGTH_US.min,
    Math.min(LENGTH_US.max, workloadEndUs(workload, 0) + LENGTH_US.afterWorkload),
  );
  const completed = async (calm: Profiled, eventsOfBoth: number): Promise<Profile> => {
    const { files: busyFiles, ...busy } = await learnBusy(scenario, input, calm, eventsOfBoth, execute);
    const learned = { ...calm.profile, ...busy };
    const acting = await learnActions(scenario, { ...input, workload }, calm, execute);
    const profile = acting === null ? learned : withReached(learned, acting.profile);
    // A program that does not even work without faults has nothing to restart. Its ordinary runs report why.
    if (!calm.hasWorked || scenario.faults.addedKinds === undefined) return profile;
    const context = contextOf(calm.result.input.settings as Settings, scenario);
    const files = [calm.files, busyFiles, acting?.files].filter((each) => each !== undefined);
    const usual = { seed: SEED, context, workload, startUs: profile.startUs };
    return withCrashes(scenario.faults, { profile, context, files }, (roles, { wipes }) =>
      tryRestart(scenario, usual, { roles, wipes }, execute),
    );
  };
  const hasSmallRuns = sizesOf(scenario).some(({ setting }) => new Set(setting.of).size > 1);
  const first = await profileRun(scenario, { ...input, workload }, { untilUs, mayBeBrief: hasSmallRuns }, execute);
  if (first === null) return UNKNOWN;
  if (hasSmallRuns && first.hasWorkedEnough && first.result.events <= BRIEF.events)
    return completed(first, BRIEF.eventsOfBoth);
  const calm = first.hasStarted
    ? first
    : await profileRun(scenario, { ...input, workload }, { untilUs: LENGTH_US.slow }, execute);
  return calm === null ? UNKNOWN : completed(calm, Infinity);
}

function calmSettings(scenario: Scenario): NonNullable<RunInput["settings"]> {
  const fixed = Object.entries(scenario.settings ?? {}).flatMap(([name, it]) =>
    it.kind === "boolean" && it.inProfile !== undefined ? [[name, it.inProfile]] : [],
  );
  const storm = scenario.faults.storms === true && { storm: "none" };
  return { ...Object.fromEntries(fixed), ...loadsOf(scenario, () => 1), ...largestSizes(scenario), ...storm };
}

type Profiled = {
  readonly profile: Profile;
  readonly files: FileUse;
  readonly hasWorked: boolean;
  /** True if the programs have worked for `BRIEF.workUs`. */
  readonly hasWorkedEnough: boolean;
  readonly hasStarted: boolean;
  readonly result: RunResult;
};

type ProfileLimits = {
  readonly untilUs: number;
  readonly eventsMax?: number;
  readonly keepsRare?: boolean;
  /** If true, the run ends after `BRIEF.events` if the programs have worked enough by then. */
  readonly mayBeBrief?: boolean;
};

/**
 * Profiles a busy run. It has the highest load, to reach compactions and snapshots. With storms it also interrupts the
 * busiest node, to cause elections and transfers.
 */
async function learnBusy(
  scenario: Scenario,
  usual: RunInput,
  { profile, result: calm }: Profiled,
  eventsOfBoth: number,
  execute: Execute,
): Promise<Pick<Profile, "busyHosts" | "loadMax" | "operationsPerMille"> & { readonly files?: FileUse }> {
  if (calm.events >= EVENTS_MAX || calm.virtualUs <= profile.startUs) return {};
  const loads = loadsOf(scenario, (_, max) => max);
  const settings = resolveSettings(scenario, SEED, { ...usual.settings, ...loads }, "plan");
  const { nodes } = contextOf(settings, scenario);
  const { kinds, storms } = policyOf(scenario.faults, settings);
  const kind = storms === true && nodes.length > 1 ? interruptionsOf({ kinds, nodes }).at(-1) : undefined;
  if (kind === undefined && Object.keys(loads).length === 0) return {};
  const forUs = Math.ceil((calm.virtualUs - profile.startUs) / 4);
  const faults = kind === undefined ? [] : [interrupt(kind, BUSIEST, { atUs: profile.startUs + (forUs >> 2), forUs })];
  const input = { seed: SEED, settings, plan: { format: 1, faults } };
  const eventsMax = Math.min(calm.events + ADDED_EVENTS.busy, eventsOfBoth - calm.events);
  const limits = { untilUs: calm.virtualUs, eventsMax, keepsRare: true };
  const busy = await profileRun(scenario, { ...input, workload: workloadOf(scenario, input) }, limits, execute);
  if (busy === null || busy.profile.startUs === 0) return {};
  // Measure what the load adds as the busy run's count minus the first run's, because heartbeats and polls cost the
  // same under any load.
  const added = (countOf: (result: RunResult) => number): number =>
    Math.max(1, countOf(busy.result) - (countOf(calm) * busy.result.virtualUs) / calm.virtualUs);
  const eventsEach = Math.min(
    added(({ events }) => events) / added(({ operations }) => operations.ok),
    busy.result.events / Math.max(1, busy.result.operations.ok),
  );
  const loadMax = 1 + Math.floor(ADDED_EVENTS.load / Math.max(1, eventsEach * (calm.input.workload?.length ?? 0)));
  const operationsPerMille = Math.min(1_000, Math.ceil((1_000 * eventsEach * calm.operations.ok) / calm.events));
  return { busyHosts: busy.profile.hosts, loadMax, operationsPerMille, files: busy.files };
}

async function learnActions(
  scenario: Scenario,
  usual: RunInput & Required<Pick<RunInput, "workload">>,
  { profile, result: calm }: Profiled,
  execute: Execute,
): Promise<Profiled | null> {
  if (scenario.faults.hasActions !== true) return null;
  const faults = callsOfActions(profile, contextOf(calm.input.settings as Settings, scenario).clients, calm.virtualUs);
  if (faults.length === 0) return null;
  const limits = { untilUs: calm.virtualUs, eventsMax: calm.events + ADDED_EVENTS.busy, keepsRare: true };
  return profileRun(scenario, { ...usual, plan: { format: 1, faults } }, limits, execute);
}

/**
 * The fallback profile for a scenario whose profiling run cannot be set up or hangs. Its ordinary runs then report the
 * error.
 */
const UNKNOWN: Profile = {
  startUs: 0,
  operationUs: 0,
  isBusyAlone: true,
  chaosUs: { min: LENGTH_US.min, max: LENGTH_US.min },
  hosts: {},
};

function workloadOf(scenario: Scenario, input: RunInput): NonNullable<RunInput["workload"]> {
  try {
    return resolveInput(scenario, input).workload;
  } catch (error) {
    if (error instanceof ScenarioError) return [];
    throw error;
  }
}

async function profileRun(
  scenario: Scenario,
  input: RunInput & Required<Pick<RunInput, "workload">>,
  { untilUs, eventsMax = EVENTS_MAX, keepsRare = false, mayBeBrief = false }: ProfileLimits,
  execute: Execute,
): Promise<Profiled | null> {
  let profiler = null as Profiler | null;
  let files = null as FileUse | null;
  const watch: Scenario["watch"] = (control, context, options) => {
    const found = scenario.watch?.(control, context, options) ?? {};
    // An uncaught error at time 0 fails every run, so restarting the program would add nothing to the profile.
    control.world.properties.onUncaught = () => {
      if (control.nowUs === 0 && scenario.uncaughtIsFailure !== false) control.isSupervising = false;
    };
    control.world.reconfigure({
      hasCommandPoints: scenario.faults.conditions?.includes("between-commands") === true,
      hasCodePoints: scenario.faults.storms === true,
    });
    profiler = new Profiler(control, context, networkOf(scenario, context).stream?.userTimeoutUs);
    files = new FileUse(control);
    return found;
  };
  const summarize = (history: ProfiledRun["history"], events: number, endUs: number, operations: number) => {
    const endOfWorkloadUs = (operationUs: number): number => workloadEndUs(input.workload, operationUs);
    // The run's set-up has created the profiler.
    const profile = profiler!.profile({ history, keepsRare, events, endUs, workloadEndUs: endOfWorkloadUs });
    const hasWorked = input.workload.length > 0 ? operations > 0 : profile.startUs > 0;
    return { profile, hasWorked, hasWorkedEnough: hasWorked && endUs >= profile.startUs + BRIEF.workUs };
  };
  const chaos: Around<Promise<void>> = async (run, proceed) => {
    if (!(await exceedsEvents(run, BRIEF.events, proceed))) return;
    const { workload, control } = run;
    run.isOutOfEvents = summarize(workload.history, BRIEF.events, control.nowUs, workload.counts.ok).hasWorkedEnough;
    if (!run.isOutOfEvents) await proceed();
  };
  const ending =
    mayBeBrief && carrying([...extensionsIn(scenario), { hooks: { last: () => ({ phases: { chaos } }) } }]);
  const { history, result } = await execute(
    { ...scenario, ...ending, watch, checks: [] },
    { ...input, settings: { ...input.settings, chaosUs: untilUs } },
    { untilUs, eventsMax, hasMonitors: false, goesOnAfterMonitors: true, isValidating: false },
  );
  if (profiler === null || files === null || hasHung(result)) return null;
  const seen = summarize(history, result.events, result.virtualUs, result.operations.ok);
  return { ...seen, files, result, hasStarted: seen.hasWorked || result.virtualUs < untilUs };
}
