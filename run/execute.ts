/**
 * run(scenario, input): the pure function that everything else composes over. What the input leaves open is drawn from
 * its seed (resolve.ts), and the run goes through its phases (phases.ts).
 */
import { withNodeEngine } from "../runtime/engine.ts";
import { installGuards } from "../runtime/guards.ts";
import { noteSettings } from "../runtime/progress.ts";
import type { Loop } from "../sim/loops.ts";
import { guarded } from "./definition/checked-scenario.ts";
import { invalidVerdict } from "./checks.ts";
import { ENDLESS_LOOP_PROPERTY } from "./stuck/endless-loops.ts";
import { malformedOperations } from "./definition/malformed-operations.ts";
import { withProfile } from "./fitted/learn.ts";
import { Run, type RunOptions } from "./phases.ts";
import { demandSimulated, isRealTime, withSession } from "./real-time/real-time.ts";
import { drawsFromProfile, needsProfile, resolveParts, type WholeInput } from "./resolve.ts";
import type { ResolvedInput, RunInput, RunOutcome, RunResult } from "./result.ts";
import type { Scenario } from "./scenario.ts";
import { resolveSettings } from "./settings.ts";
import { demandSpecification, hasOwnSpecification } from "./specification/specification-files.ts";
import { hashText } from "../sim/hash.ts";
import { type RunError, runErrorOf } from "./verdict/run-error.ts";
import { underGuards } from "./definition/under-guards.ts";

/**
 * Runs a scenario once. Throws SettingError, PlanError or UsageError for invalid input. An error in the scenario's own
 * functions is not thrown: it fails the run with `scenario-error`.
 */
export async function run(scenario: Scenario, input: RunInput, options: RunOptions = {}): Promise<RunResult> {
  return (await execute(scenario, input, options)).result;
}

/** Like `run`, but also returns the history, the trace and the evidence. */
export async function execute(scenario: Scenario, input: RunInput, options: RunOptions = {}): Promise<RunOutcome> {
  if (isRealTime(scenario)) {
    demandSimulated(scenario, {
      "A trace": options.isTracing,
      "A plan": input.plan,
      "A setting": Object.keys(input.settings ?? {})[0],
    });
    return withSession(scenario, options.realTime ?? {}, (session) => session.execute(input));
  }
  demandSpecification(scenario);
  if (needsProfile(scenario) && drawsFromProfile(input)) {
    // For a run that is killed while it learns. The length of its chaos phase is not known yet.
    const { chaosUs: _, ...drawn } = resolveSettings(scenario, input.seed, input.settings ?? {});
    noteSettings(input.seed, drawn);
    return execute(await learnTiming(scenario), input, options);
  }
  // Held over the whole of it: to install them costs milliseconds.
  const removeGuards = installGuards();
  try {
    const once = (mayBatch: boolean): Promise<RunOutcome> => executeWithLoops(scenario, input, options, mayBatch);
    // Runs that are traced or shrunk mostly fail, and so would mostly be executed twice.
    const mayBatch =
      scenario.specification?.isBatched === true && options.isTracing !== true && options.soughtProperty === undefined;
    const outcome = await once(mayBatch);
    if (!mayBatch || !hasMismatch(outcome)) return outcome;
    const exact = await once(false);
    // A scenario that is not deterministic must not lose its mismatch.
    return hasMismatch(exact) ? exact : outcome;
  } finally {
    removeGuards();
  }
}

/**
 * For a scenario with `timing: "auto"`, executes it once without faults and returns it with what that run showed. Other
 * scenarios are returned as they are. `run` does this by itself; `resolveInput` is synchronous, and needs the result.
 */
export function learnTiming(scenario: Scenario): Promise<Scenario> {
  return withProfile(scenario, execute);
}

function hasMismatch({ result: { specification } }: RunOutcome): boolean {
  return specification !== undefined && specification.verdict !== "valid";
}

/** A loop may begin after a fault by chance. Before it fails a run, the same input is executed without its faults. */
async function executeWithLoops(
  scenario: Scenario,
  input: RunInput,
  options: RunOptions,
  mayBatch: boolean,
): Promise<RunOutcome> {
  const { outcome, loops } = await executeGuarded(scenario, input, options, mayBatch);
  const { properties, input: resolved } = outcome.result;
  const hasFailed = properties.some(({ name, verdict }) => name === ENDLESS_LOOP_PROPERTY && verdict === "invalid");
  if (!hasFailed || loops.length === 0) return outcome;
  const chaosUs = Math.max(Number(resolved.settings["chaosUs"]), ...loops.map(({ sinceUs }) => sinceUs));
  const calm = { ...resolved, settings: { ...resolved.settings, chaosUs }, plan: { format: 1, faults: [] } };
  const unchecked = { hasMonitors: false, goesOnAfterMonitors: true, isValidating: false };
  const usual = await executeGuarded({ ...scenario, checks: [] }, calm, unchecked, false);
  const usualLoops = usual.loops.map(({ place }) => place);
  if (!loops.some(({ place }) => usualLoops.includes(place))) return outcome;
  return (await executeGuarded(scenario, input, { ...options, usualLoops }, mayBatch)).outcome;
}

/** `loops` are those of goroutines that still ran when the verdict was taken. */
type Execution = { readonly outcome: RunOutcome; readonly loops: readonly Loop[] };

async function executeGuarded(
  scenario: Scenario,
  input: RunInput,
  options: RunOptions & { readonly usualLoops?: readonly string[] },
  mayBatch: boolean,
): Promise<Execution> {
  const sound = guarded(underGuards(scenario, input.seed));
  const { parts, runError } = resolveParts(sound, input);
  noteSettings(input.seed, parts.settings);
  if (runError !== null) return outcomeWithout(sound, parts, runError);
  // A stored input has its workload, and runs as it was recorded.
  const { workload: _, ...unstarted } = parts;
  const malformed = input.workload === undefined ? malformedOperations(scenario, parts) : null;
  if (malformed !== null) return outcomeWithout(sound, unstarted, malformed);
  const engineOptions = {
    ...(options.yieldPolicy === undefined ? {} : { yieldPolicy: options.yieldPolicy }),
    isTracingContents: options.isTracing === true && options.isTracingContents === true,
    isDisturbed: options.isDisturbed ?? false,
    isSampling: options.isSampling ?? false,
    isCheckingClaims: options.isDeepChecking ?? false,
  };
  const isValidating = (options.isValidating ?? hasOwnSpecification(sound)) && sound.specification !== undefined;
  const validate = isValidating ? (await import("./specification/validate.ts")).validateRun.bind(null, mayBatch) : null;
  // Only a trace shows decoded traffic, so no other run loads the protocols of servers.
  const describeWrite = options.isTracing ? (await import("../servers/traffic.ts")).trafficDecoder() : undefined;
  return withNodeEngine(engineOptions, async (engine) => {
    let made: Run;
    try {
      made = new Run(sound, parts as WholeInput, { ...options, describeWrite }, engine, validate, input.aim);
    } catch (error) {
      const found = runErrorOf(error);
      if (found === null) throw error;
      return outcomeWithout(sound, parts, found);
    }
    return { outcome: await made.run(), loops: made.loops.judged };
  });
}

/** The outcome of a run that could not begin. */
function outcomeWithout(scenario: Scenario, input: ResolvedInput, { property, lines }: RunError): Execution {
  const verdict = invalidVerdict(property, 0, lines);
  const result: RunResult = {
    scenario: scenario.name,
    seed: input.seed,
    verdict: "failed",
    digest: null,
    events: 0,
    virtualUs: 0,
    properties: [{ name: property, verdict: "invalid", reason: lines.join("\n"), monitor: false }],
    operations: { ok: 0, fail: 0, info: 0 },
    faults: {},
    planned: input.plan?.faults.length ?? 0,
    unstruck: (input.plan?.faults ?? []).map(({ kind }, index) => ({
      index,
      kind,
      code: "after-end" as const,
      reason: "the run could not begin",
    })),
    thrown: [],
    marks: {},
    sometimes: {},
    counts: {},
    input,
  };
  const verdicts = [{ name: property, verdict }];
  return { outcome: { result, history: [], prints: [], trace: [], verdicts, faultWindows: [] }, loops: [] };
}

/** One run in a hundred is executed again, with deep checks: which ones is decided by scenario and seed alone. */
export function isSampled(scenario: string, seed: string): boolean {
  return hashText(`${scenario}/${seed}`).lo % 100 === 0;
}
