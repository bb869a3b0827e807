/**
 * Ends the faults of a run early if it takes ten times its predicted events, as a storm of retries may. One such run
 * would otherwise use much of a campaign's time.
 *
 * The run is stopped, and simulated again with a shorter chaos phase. Its resolved input is thus an ordinary one, which
 * replays without a profile, and it goes through healing and all checks. Only events are counted, so the result is the
 * same on every machine.
 */
import { EXTENDED_EVENTS, type Profile } from "../../nemesis/draw/fitted/profile.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import { runsEpisodes } from "../episodes/episodes.ts";
import type { Extension } from "../extension.ts";
import type { Confirm } from "../reruns.ts";
import type { RunOptions } from "../run-options.ts";
import type { Run } from "../run.ts";
import type { Scenario } from "../scenario.ts";
import { SETUP_US } from "../timeline.ts";
import { classOf } from "./classes.ts";
import { loadsOf } from "./draws.ts";
import { exceedsEvents } from "./event-budget.ts";
import { flexibleChaos } from "./longer-chaos.ts";
import { costOf, sizeIn } from "./sizes.ts";

/** `onCostly` is called when the simulation is stopped for its cost, with a length of the chaos phase that is cheap. */
type CostOptions = RunOptions & { readonly onCostly?: (chaosUs: number) => void };

/** A run is costly if it exceeds `factor` times its prediction, and also `eventsMin`, in its chaos phase. */
const COSTLY = { factor: 10, eventsMin: 50_000 };
/** The shorter chaos phase ends where the run had used this share of those events. */
const KEPT_SHARE = 0.2;

/** A scenario that limits its events, or binds the length of its chaos phase, gets what it has asked for. */
export function costlyRuns(scenario: Scenario): Extension | null {
  const { faults, plan, script, limits } = scenario;
  const isFixed = plan !== undefined || script !== undefined || limits?.eventsMax !== undefined;
  if (faults.profile === undefined || isFixed || flexibleChaos(scenario) === null) return null;
  return { confirm, phases: { chaos } };
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  const isDrawn = input.plan === undefined && input.workload === undefined && input.settings?.["chaosUs"] === undefined;
  const whole = (): ReturnType<Confirm> => simulate(scenario, input, options);
  if (!isDrawn || runsEpisodes(scenario, input.seed)) return whole();
  let chaosUs = null as number | null;
  const first = await simulate<CostOptions>(scenario, input, { ...options, onCostly: (us) => (chaosUs ??= us) });
  if (chaosUs === null) return first;
  noteProgress();
  // Saving time must neither hide a failure that the stopped run shows, nor leave the seed without a verdict.
  const { verdict, input: resolved } = first.outcome.result;
  if (verdict === "failed" || chaosUs <= 0) return whole();
  const short = await simulate(scenario, { ...resolved, settings: { ...resolved.settings, chaosUs } }, options);
  return short.outcome.result.verdict === "unknown" ? whole() : short;
};

async function chaos(run: Run, proceed: () => Promise<void>): Promise<void> {
  const { onCostly }: CostOptions = run.options;
  if (onCostly === undefined || run.input.plan.faults.length === 0) return proceed();
  const predicted = predictedEvents(run, run.scenario.faults.profile!); // the extension exists only with a profile
  const costly = Math.max(COSTLY.eventsMin, COSTLY.factor * predicted);
  if (!(await exceedsEvents(run, KEPT_SHARE * costly, proceed))) return;
  const keptUs = run.control.nowUs - SETUP_US;
  if (!(await exceedsEvents(run, costly, proceed))) return;
  run.isStopped = true;
  onCostly(keptUs);
}

/** Predicts the events of a run from the rate of the profiling run, and from its own size, load and length. */
function predictedEvents({ scenario, input: { seed }, context: { settings } }: Run, profile: Profile): number {
  const { chaosUs, chaosUsMax = 0, isBusyAlone, operationsPerMille } = profile;
  const eventsPerUs = EXTENDED_EVENTS / chaosUsMax;
  const loads = Object.values(loadsOf(scenario, (name) => Number(settings[name])));
  const load = Math.max(classOf(scenario, profile, seed, settings)?.cost.load ?? 1, ...loads);
  const ofWorkload = chaosUs.min * costOf(profile, sizeIn(scenario, settings).size, load);
  const idleShare = isBusyAlone ? 1 : 1 - (operationsPerMille ?? 0) / 1_000;
  return eventsPerUs * Math.max(ofWorkload, idleShare * settings.chaosUs);
}
