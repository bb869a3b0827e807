/**
 * Entry point for explaining a failing run. Reruns under other schedules execute in worker processes. The traced runs
 * (the failing run, and its repetitions without a fault) execute in this process.
 */
import { explain, type Explanation, type StoryLine } from "./reruns/explain.ts";
import { kindsIn, type Recording, record, SITE_EVENTS_MAX } from "./reruns/recording.ts";
import { inputWithout, type Suspect, suspectsOf } from "./reruns/without.ts";
import { failingIn as failingLike } from "../campaign/shrink/candidates.ts";
import { type ControlFinding, isFaultFree } from "../campaign/failures/control-findings.ts";
import { kindsOf } from "../campaign/failures/signature.ts";
import { type Failing, failingOf } from "../campaign/shrink/failing.ts";
import type { BatchRunner, RunsAs } from "../campaign/shrink/batch-runner.ts";
import type { execute } from "../run/execute.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { RunInput, RunOutcome } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { counted } from "../runtime/text/numbers.ts";
import { storingHosts } from "./story/lines/file-lines.ts";
import { withLibraryCalls } from "./story/lines/library-calls.ts";
import { type TracedLine, withSources } from "./story/lines/sources.ts";
import { type Contrast, FAULTS_DESCRIBED_MAX, storyOf } from "./story/story.ts";
import { errorSentences } from "./story/focus/violation.ts";
import { withoutFaults } from "../run/without-faults.ts";
import { unplannedIn } from "../run/unplanned-faults.ts";
import { scriptCaveats, withScriptSteps } from "./story/lines/script-steps.ts";
import { failsLike } from "../run/script/records.ts";
import { knownLoopOf } from "../run/stuck/hangs.ts";
import { Executor } from "../campaign/workers/executor.ts";

/** A traced run, with everything needed to execute variants of it. */
export type ExplainableRun = {
  readonly outcome: RunOutcome;
  readonly scenario: Scenario;
  readonly as: RunsAs;
  /** The function that executes a run: Seedbed's own, or that of a mutant (a build with a bug patched in). */
  readonly execute: typeof execute;
  /** The entry module of the workers if the run used a mutant (a patched build). Absent for the normal build. */
  readonly runnerEntry?: URL | undefined;
  /** The violations found by the campaign's control runs, which inject no faults. */
  readonly controls?: readonly ControlFinding[];
};

export type ExplainOptions = {
  readonly workers: number;
  readonly signal: AbortSignal;
  readonly onProgress?: ((text: string) => void) | undefined;
  /** If true, the explanation lists every step instead of a selection. */
  readonly hasAllSteps?: boolean | undefined;
  /** Called with the recording of the failing run. */
  readonly onRecorded?: ((recording: Recording) => void) | undefined;
  /** Called for each traced run: first the failing run, then each repetition `without` a suspected fault. */
  readonly onTraced?: (outcome: RunOutcome, without?: Suspect) => void;
};

const CONTRASTS_MAX = 6;
/** Event budget for the repetitions that omit a fault. Once their total exceeds it, no further repetition starts. */
const CONTRAST_EVENTS_MAX = 80_000;

/**
 * Returns the input and details of a failing run. Returns null if the run did not fail, or has no plan and no
 * operations to vary.
 */
export function failingIn({ result, history, verdicts, faultWindows }: RunOutcome): Failing | null {
  return result.verdict === "failed" ? failingOf({ result, history, verdicts, faultWindows, trace: [] }) : null;
}

/** Explains a run for which `failingIn` is not null. Returns null if `options.signal` aborts the work. */
export async function explainRun(run: ExplainableRun, options: ExplainOptions): Promise<Explanation | null> {
  const { workers, signal } = options;
  const batchRunner = new Executor({ entry: run.runnerEntry, signal }).batchRunner({ workers });
  try {
    return await explainIn(batchRunner, run, options);
  } finally {
    batchRunner.close();
  }
}

/** Executes the run again, and records the message contents and source lines of its steps. `lastSites` is the number of events at its end that get source lines. */
export async function recordWhole(
  { outcome, scenario, execute, as }: ExplainableRun,
  lastSites: number = SITE_EVENTS_MAX,
): Promise<Recording> {
  const { scenario: _, ...how } = as;
  const { events, input } = outcome.result;
  const recording = await record(
    (variant) => execute(variant, input, { ...how, isTracing: true, isTracingContents: true }),
    scenario,
    kindsIn(outcome),
    events - lastSites,
    // A service's findings already report what a crash lost, so its file operations are not recorded.
    new Set(scenario.service === undefined ? storingHosts(outcome) : []),
  );
  // A recording has no overtime, so only the given outcome can tell that the system recovered late.
  const { result, verdicts } = outcome;
  const isStall = verdicts.some(({ verdict }) => verdict.kind === "invalid" && verdict.evidence.sort === "liveness");
  if (!isStall || recording.outcome.result.digest !== result.digest) return recording;
  return { ...recording, outcome: { ...recording.outcome, result, verdicts } };
}

export async function explainIn(
  batchRunner: BatchRunner,
  { outcome, scenario, execute, as: recordedAs, controls = [] }: ExplainableRun,
  { signal, onProgress, hasAllSteps, onRecorded, onTraced }: Omit<ExplainOptions, "workers">,
): Promise<Explanation | null> {
  // Only the first violation is explained, so stop there even if the original run continued past it.
  const { goesOnAfterMonitors: _, ...as } = { ...recordedAs, ...knownLoopOf(outcome.result) };
  const { scenario: __, ...how } = as;
  const { events } = outcome.result;
  const recorded = (each: RunInput, more: RunOptions): Promise<Recording> =>
    record((variant) => execute(variant, each, { ...how, isTracing: true, ...more }), scenario, kindsIn(outcome));
  onProgress?.(`explaining: recording the state changes in ${counted(events, "event")}`);
  const recording = await recordWhole({ outcome, scenario, execute, as });
  const failing = failingIn(recording.outcome);
  if (failing === null) throw new Error(`${scenario.name} did not fail when it was run again: it is not deterministic`);
  onTraced?.(recording.outcome);
  onRecorded?.(recording);
  const onRerun = (reruns: number, spent: number): void =>
    onProgress?.(`explaining: ${counted(reruns, "rerun")}, ${Math.round(spent * 100)}% of the budget`);
  const explanation = await explain(
    batchRunner,
    { scenario, as, failing, trace: recording.outcome.trace },
    { onRerun },
  );
  if (explanation === null) return null;
  // A failed run has an invalid property.
  const broken = outcome.result.properties.find(({ verdict }) => verdict === "invalid")!;
  const contrasts: Contrast[] = [];
  const faults = [...explanation.faults];
  let spent = 0;
  let passing = 0;
  const needsNoFault = await failsWithoutFaults(batchRunner, as, failing, explanation);
  for (const suspect of needsNoFault ? [] : suspectsOf(explanation, recording.outcome).slice(0, CONTRASTS_MAX)) {
    if (signal.aborted) return null;
    if (spent > CONTRAST_EVENTS_MAX || passing === FAULTS_DESCRIBED_MAX) break;
    onProgress?.(`explaining: comparing with the run without fault ${contrasts.length + 1}`);
    const without = await recorded(inputWithout(failing, suspect), { eventsMax: events + CONTRAST_EVENTS_MAX });
    contrasts.push({ suspect, recording: without });
    onTraced?.(without.outcome, suspect);
    spent += without.outcome.result.events;
    const failsWithout = without.outcome.result.properties.some((each) => failsLike(broken, each));
    passing += Number(!failsWithout);
    if (suspect !== "messages" && suspect.length === 1) faults[suspect[0]!] = { ...faults[suspect[0]!]!, failsWithout };
  }
  const control = controls.find(
    (each) => each.scenario === scenario.name && isFaultFree(each) && each.properties.includes(broken.name),
  );
  const measured = {
    ...explanation,
    faults,
    ...(needsNoFault && { needsNoFault }),
    ...(control && { controlSeed: control.seed }),
  };
  return {
    ...measured,
    story: annotated(
      storyOf(measured, recording, contrasts, scenario, hasAllSteps),
      recording,
      contrasts,
      scenario,
      hasAllSteps,
    ),
  };
}

/** Adds to an explanation's lines the stack of an uncaught error, each step's source position, and a script's steps. */
export function annotated(
  story: readonly TracedLine[],
  recording: Recording,
  contrasts: readonly Contrast[],
  scenario: Scenario,
  hasAllSteps: boolean | undefined,
): StoryLine[] {
  const origin = errorSentences(recording).map((text): StoryLine => ({ part: "fault", text, step: null }));
  const sourced = withSources(withLibraryCalls(story, recording, scenario.service !== undefined), recording);
  const afterFaults = sourced.findLastIndex(({ part }) => part === "fault") + 1;
  const described = sourced.toSpliced(afterFaults, 0, ...scriptCaveats(recording.outcome, contrasts));
  return [...origin, ...withScriptSteps(described, recording.outcome.trace, hasAllSteps)];
}

/**
 * Returns true if the input fails in the same way with all faults removed, as in a campaign's control run. A fault also
 * shifts the schedule, so removing a single fault can hide a failure that needs none. Returns false without running if
 * the reruns have already shown that a fault is needed.
 */
async function failsWithoutFaults(
  batchRunner: BatchRunner,
  as: RunsAs,
  { input, details }: Failing,
  { faults }: Explanation,
): Promise<boolean> {
  if (unplannedIn(details).length > 0) return false;
  if (faults.length === 0 || faults.some((each) => each.isNeeded && each.without.failed === 0)) return false;
  const bounded = { ...as, eventsMax: details.result.events + CONTRAST_EVENTS_MAX };
  const [result] = await batchRunner.run(bounded, [withoutFaults(input)]);
  return result !== undefined && failingLike(result, kindsOf(details)) !== null;
}
