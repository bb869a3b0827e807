/**
 * run(scenario, input): the pure function that everything else builds on. `simulate` has its steps: draw what the input
 * leaves open, set the run up, go through its phases, and judge it.
 */
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { installGuards } from "../runtime/guards/guards.ts";
import { noteSettings } from "../runtime/processes/progress.ts";
import { hashText } from "../sim/hash.ts";
import { confirmingDeclinedWrites } from "./calls/declined-writes.ts";
import { ignoringUsualWaits } from "./calls/usual-waits.ts";
import { guestUse } from "../runtime/guest-bridge/guest-use.ts";
import { Traffic } from "./costs/traffic.ts";
import { guarded } from "./definition/checked-scenario.ts";
import { malformedOperations } from "./definition/malformed-operations.ts";
import { underGuards } from "./definition/under-guards.ts";
import { extensionsOf } from "./extensions.ts";
import { withProfile } from "./fitted/learn.ts";
import { goThroughPhases } from "./phases.ts";
import { resolveParts, type WholeInput } from "./resolve.ts";
import type { ResolvedInput, RunInput, RunOutcome, RunResult } from "./result.ts";
import type { RunOptions, SimulationOptions } from "./run-options.ts";
import { Run } from "./run.ts";
import type { Scenario } from "./scenario.ts";
import { batchedThenExact } from "./specification/batching.ts";
import { demandSpecification, hasOwnSpecification } from "./specification/specification-files.ts";
import { confirmingAtEvenPace } from "./stuck/even-pace.ts";
import { watchForHangs } from "./stuck/hangs.ts";
import { ignoreLoopsSeenWithoutFaults, type Simulated } from "./stuck/usual-loops.ts";
import { outcomeWithout, takeOutcome } from "./verdict/outcome.ts";
import { type RunError, runErrorOf } from "./verdict/run-error.ts";
import { collectWarnings } from "./warnings.ts";
import { learnedWarnings } from "./obstacles.ts";
import { behavioursOf } from "../sim/behaviours.ts";

/**
 * Runs a scenario once. Throws SettingError, PlanError or UsageError for invalid input. An error in the scenario's own
 * functions is not thrown: it fails the run with `scenario-error`.
 */
export async function run(scenario: Scenario, input: RunInput, options: RunOptions = {}): Promise<RunResult> {
  return (await execute(scenario, input, options)).result;
}

/** Like `run`, but also returns the history, the trace and the evidence. */
export async function execute(scenario: Scenario, input: RunInput, options: RunOptions = {}): Promise<RunOutcome> {
  demandSpecification(scenario);
  for (const extension of extensionsOf(scenario)) {
    const outcome = extension.execute?.(input, options, execute);
    if (outcome) return outcome;
  }
  // The guards are installed once for each run, because that takes milliseconds.
  const removeGuards = installGuards();
  try {
    // This is one call of `simulate`, unless a violation of the specification, a loop or a stall has to be confirmed.
    const confirmed = confirmingAtEvenPace(ignoringUsualWaits(confirmingDeclinedWrites(simulate)));
    return await batchedThenExact(scenario, options, (mayBatch) =>
      ignoreLoopsSeenWithoutFaults(confirmed, scenario, input, {
        ...options,
        mayBatch,
      }),
    );
  } finally {
    removeGuards();
  }
}

async function simulate(given: Scenario, input: RunInput, options: SimulationOptions): Promise<Simulated> {
  // The scenario's own functions get seeded randomness, and what they return or throw is checked.
  const scenario = guarded(underGuards(given, input.seed));
  const unstarted = (drawn: ResolvedInput, error: RunError): Simulated => ({
    outcome: outcomeWithout(scenario, drawn, error),
    loops: [],
  });

  // Draw the settings, the plan and the workload. A stored input has all three, and runs as it was recorded.
  const warnings = new Set<string>();
  const { parts, runError } = resolveWatched(scenario, input, warnings);
  noteSettings(input.seed, parts.settings);
  if (runError !== null) return unstarted(parts, runError);
  for (const warning of learnedWarnings(given, input)) warnings.add(warning);
  const { workload: _, ...withoutWorkload } = parts;
  const malformed = input.workload === undefined ? malformedOperations(given, parts) : null;
  if (malformed !== null) return unstarted(withoutWorkload, malformed);

  // Only the runs that need it load the TLA+ engine.
  const isValidating = (options.isValidating ?? hasOwnSpecification(scenario)) && scenario.specification !== undefined;
  const validate = isValidating
    ? (await import("./specification/validate.ts")).validateRun.bind(null, options.mayBatch ?? false)
    : null;
  // Only traces and the costs of guests need the decoders of protocols.
  const decoders = options.isTracing || guestUse.isLoaded ? await import("../servers/traffic.ts") : null;
  const describeWrite = options.isTracing ? decoders?.trafficDecoder() : undefined;
  const traffic = new Traffic(behavioursOf(parts.settings), decoders);
  const provided = { extensions: extensionsOf(scenario), validate, describeWrite, aim: input.aim, warnings };

  return withNodeEngine(engineOptionsOf(options), async (engine) => {
    let made: Run | undefined;
    const unwatch = collectWarnings(warnings);
    try {
      made = new Run(scenario, parts as WholeInput, options, { ...provided, engine, traffic });
      watchForHangs(made);
      await goThroughPhases(made);
    } catch (thrown) {
      const error = runErrorOf(thrown);
      if (error === null) throw thrown;
      if (made === undefined) return unstarted(parts, error);
      made.error = error;
    } finally {
      watchForHangs(null);
      unwatch();
    }
    return { outcome: takeOutcome(made), loops: made.stuck.loops.judged, calls: made.calls };
  });
}

function resolveWatched(scenario: Scenario, input: RunInput, warnings: Set<string>): ReturnType<typeof resolveParts> {
  const unwatch = collectWarnings(warnings);
  try {
    return resolveParts(scenario, input);
  } finally {
    unwatch();
  }
}

function engineOptionsOf(options: RunOptions): Parameters<typeof withNodeEngine>[0] {
  return {
    ...(options.yieldPolicy === undefined ? {} : { yieldPolicy: options.yieldPolicy }),
    isTracingContents: options.isTracing === true && options.isTracingContents === true,
    isDisturbed: options.isDisturbed ?? false,
    isSampling: options.isSampling ?? false,
    isCheckingClaims: options.isDeepChecking ?? false,
  };
}

/**
 * For a scenario with `timing: "auto"`, executes it once without faults and returns it with what that run showed. Other
 * scenarios are returned as they are. `run` does this by itself; `resolveInput` is synchronous, and needs the result.
 */
export function learnTiming(scenario: Scenario): Promise<Scenario> {
  return withProfile(scenario, execute);
}

/** One run in a hundred is executed again, with deep checks: which ones is decided by scenario and seed alone. */
export function isSampled(scenario: string, seed: string): boolean {
  return hashText(`${scenario}/${seed}`).lo % 100 === 0;
}
