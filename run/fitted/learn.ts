/**
 * `faults.timing: "auto"`: learns a scenario's profile from one run without faults. That run has a fixed seed and
 * fixed settings, so the profile is a function of the scenario alone, and every process learns the same one.
 */
import type { Profile } from "../../nemesis/fitted/profile.ts";
import { noteSettings } from "../../runtime/progress.ts";
import type { Execute, Extension } from "../extension.ts";
import { resolveSettings } from "../settings.ts";
import { drawsFromProfile, needsProfile } from "./draws.ts";
import { Profiler } from "./profiler.ts";
import { boundsOf, resolveInput } from "../resolve.ts";
import { workloadEndUs } from "../timeline.ts";
import type { RunInput } from "../result.ts";
import { ScenarioError } from "../definition/scenario-error.ts";
import type { Scenario } from "../scenario.ts";

const SEED = "profile";
/** The run ends a while after the workload, within these bounds. It is repeated with the last if nothing has started. */
const LENGTH_US = { min: 4_000_000, afterWorkload: 2_000_000, max: 10_000_000, slow: 60_000_000 };
const EVENTS_MAX = 30_000;

const learned: WeakMap<Scenario, Scenario> = new WeakMap();

export function fittedTiming(scenario: Scenario): Extension | null {
  if (!needsProfile(scenario)) return null;
  return {
    execute(input, options, execute) {
      if (!drawsFromProfile(input)) return null;
      // For a run that is killed while it learns. The length of its chaos phase is not known yet.
      const { chaosUs: _, ...drawn } = resolveSettings(scenario, input.seed, input.settings ?? {});
      noteSettings(input.seed, drawn);
      return withProfile(scenario, execute).then((fitted) => execute(fitted, input, options));
    },
  };
}

/** Returns the scenario with its profile and the fitted length of its chaos phase, if it needs them. */
export async function withProfile(scenario: Scenario, execute: Execute): Promise<Scenario> {
  if (!needsProfile(scenario)) return scenario;
  const known = learned.get(scenario);
  if (known !== undefined) return known;
  const profile = await learn(scenario, execute);
  const about = "length of the chaos phase, in simulated microseconds; fitted to the programs";
  const chaosUs = { kind: "integer", ...profile.chaosUs, isExtensible: true, about } as const;
  const fitted = { ...scenario, settings: { chaosUs, ...scenario.settings }, faults: { ...scenario.faults, profile } };
  learned.set(scenario, fitted);
  return fitted;
}

async function learn(scenario: Scenario, execute: Execute): Promise<Profile> {
  const chaosUs = scenario.settings?.["chaosUs"] === undefined ? LENGTH_US.max : boundsOf(scenario, "chaosUs").at(-1)!;
  const [nodes, clients] = [boundsOf(scenario, "nodes"), boundsOf(scenario, "clients")];
  const settings = { nodes: nodes.at(-1)!, clients: clients[clients.length >> 1]!, chaosUs, isBuggified: false };
  const input = { seed: SEED, settings, plan: { format: 1, faults: [] } };
  const workload = workloadOf(scenario, input);
  const untilUs = Math.max(
    LENGTH_US.min,
    Math.min(LENGTH_US.max, workloadEndUs(workload, 0) + LENGTH_US.afterWorkload),
  );
  const first = await profileRun(scenario, { ...input, workload }, untilUs, execute);
  if (first === null) return UNKNOWN;
  if (first.hasStarted) return first.profile;
  return (await profileRun(scenario, { ...input, workload }, LENGTH_US.slow, execute))?.profile ?? UNKNOWN;
}

/** For a scenario that cannot set up a run. Its runs then report why. */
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
  untilUs: number,
  execute: Execute,
): Promise<{ readonly profile: Profile; readonly hasStarted: boolean } | null> {
  let profiler = null as Profiler | null;
  const watch: Scenario["watch"] = (control, context, options) => {
    const found = scenario.watch?.(control, context, options) ?? {};
    // Such an error fails every run at its start, so there is nothing to learn from loading the program again.
    control.world.properties.onUncaught = () => {
      if (control.nowUs === 0 && scenario.uncaughtIsFailure !== false) control.isSupervising = false;
    };
    control.world.hasCommandPoints = scenario.faults.conditions?.includes("between-commands") === true;
    profiler = new Profiler(control, context, scenario.network?.(context).stream?.userTimeoutUs);
    return found;
  };
  const { history, result } = await execute(
    { ...scenario, watch, checks: [] },
    { ...input, settings: { ...input.settings, chaosUs: untilUs } },
    { untilUs, eventsMax: EVENTS_MAX, hasMonitors: false, goesOnAfterMonitors: true, isValidating: false },
  );
  if (profiler === null) return null;
  const profile = profiler.profile({
    history,
    events: result.events,
    endUs: result.virtualUs,
    workloadEndUs: (operationUs) => workloadEndUs(input.workload, operationUs),
  });
  const hasWorked = input.workload.length > 0 ? result.operations.ok > 0 : profile.startUs > 0;
  return { profile, hasStarted: hasWorked || result.virtualUs < untilUs };
}
