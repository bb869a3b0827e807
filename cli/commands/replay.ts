/**
 * `seedbed replay`: runs a recorded failure, or one seed, again. For a repro it first reports what has changed since
 * the recording.
 */
import { interruptible } from "../interruptible.ts";
import { changedPrograms, editedParts, firstInvalid, hasEditedCode } from "../../campaign/failures/repro.ts";
import { Executor } from "../../campaign/workers/executor.ts";
import { changedVariables, setVariables, variablesReadBy } from "../environment-reads.ts";
import { divergenceText, printReplay, repetitionText, variablesText } from "../report/replay.ts";
import { warningsOf } from "../report/run.ts";
import { asUsageError, reproPlaces } from "../../run/definition/demand-input.ts";
import { demandRealTime, demandSimulated, isRealTime } from "../../run/real-time.ts";
import type { RunOptions } from "../../run/run-options.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { RunOutcome, RunResult } from "../../run/result.ts";
import { isValidated } from "../../run/specification/validation.ts";
import { EXIT, exitOfVerdict, UsageError } from "../../runtime/command/errors.ts";
import { unhashed } from "../../runtime/sources/sources.ts";
import { validationMode } from "../arguments.ts";
import type { Inspect, InspectFlags } from "../debug/inspect.ts";
import { isReproFile, millisecondsSince, oneScenario } from "../input.ts";
import { type Target, targetOf } from "../latest-campaign.ts";
import { leadingWith } from "../report/leading-kind.ts";
import { replayProcesses } from "../replay-processes.ts";
import { notesOnDeletedRules, type OpenedRepro, openRepro, recordedOptions, differencesOfNode } from "../open-repro.ts";
import { runSeed, type SeedArguments } from "../run-seed.ts";
import { printUntil, stopSeed } from "../stop-run.ts";
import { shellFlag } from "../../runtime/text/shell.ts";
import type { Terminal } from "../report/reporters.ts";
import { makeTerminal } from "../terminal.ts";

export type ReplayArguments = Omit<SeedArguments, "scenario"> &
  InspectFlags & {
    readonly target: string;
    /** `--scenario`: the current path of the repro's scenario file, if it has moved. */
    readonly scenario?: string | undefined;
    /** `--until`: the virtual time, in milliseconds, at which to stop the run. */
    readonly until?: string | undefined;
    readonly times?: string | undefined;
    readonly isolation?: boolean | undefined;
  };

export async function replayCommand(
  given: Omit<ReplayArguments, "target"> & { readonly target?: string | undefined },
): Promise<number> {
  const args = { ...given, ...targetOf("replay", given.target, given.seed) };
  const inspect = await inspectionOf(args);
  if (!isReproFile(args.target)) {
    if (args.scenario !== undefined)
      throw new UsageError(`--scenario applies only to a repro, and ${args.target} is not a repro.`);
    if (args.seed === undefined)
      throw new UsageError(`replay ${args.target}: give the seed with --seed, or the path of a repro.json.`);
    const { scenario } = await oneScenario(args.target);
    if (needsProcesses(args, scenario)) return replayProcesses(args, scenario, { seed: args.seed });
    return args.until === undefined
      ? runSeed({ ...args, scenario: args.target, isReplay: true }, inspect)
      : stopSeed({ ...args, scenario: args.target, seed: args.seed, until: args.until });
  }
  if (args.seed !== undefined || args.set.length > 0 || args.plan !== undefined) {
    throw new UsageError("replay of a repro takes no --seed, --set or --plan: the file contains them.");
  }
  const validation = validationMode(args.validate);
  const opened = await openRepro(args.target, args.scenario, (found) => {
    const terminal = makeTerminal(args);
    if (!args.json) for (const each of found) terminal.err(`${terminal.style.yellow("differs:")} ${each}\n`);
  });
  const { repro, entry } = opened;
  if (needsProcesses(args, entry.scenario)) return replayProcesses(args, entry.scenario, repro.input, repro);
  // Unless --validate is given, validate only if the recorded run did, because a mismatch with the specification ends a
  // run early.
  const recorded = recordedOptions(opened);
  const isValidating =
    args.validate === undefined
      ? recorded.isValidating === true
      : isValidated(validation, entry.scenario, repro.input.seed, 1);
  const startMs = performance.now();
  try {
    const options = { ...recorded, isTracing: args.verbose, isValidating };
    if (args.until !== undefined)
      return await printUntil(args, args.until, entry.scenario, (scenario, until) =>
        interruptible(() => opened.execute(scenario, repro.input, { ...options, ...until })),
      );
    const run = (each: Scenario, more?: RunOptions): Promise<RunOutcome> =>
      opened.execute(each, repro.input, { ...options, ...more });
    const outcome = await (inspect?.(entry.scenario, run, opened.runnerEntry) ??
      interruptible(() => run(entry.scenario)));
    return await conclude(args, opened, outcome, millisecondsSince(startMs));
  } catch (error) {
    throw asUsageError(error, reproPlaces(args.target));
  }
}

function isInspected({ inspect, breakAt, inspectPort }: ReplayArguments): boolean {
  return inspect === true || (breakAt ?? inspectPort) !== undefined;
}

async function inspectionOf(args: ReplayArguments): Promise<Inspect | undefined> {
  if (!isInspected(args)) return undefined;
  if (args.until !== undefined)
    throw new UsageError(
      "--until cannot be combined with a debugger. Give a breakpoint a condition on $seedbed.timeMs.",
    );
  return (await import("../debug/inspect.ts")).prepareInspection(args, makeTerminal(args).err);
}

function needsProcesses(args: ReplayArguments, scenario: Scenario): boolean {
  const { times, isolation } = args;
  demandSimulated(scenario, { "A debugger": isInspected(args) });
  demandRealTime(scenario, { isIsolated: isolation });
  if (times !== undefined && !isRealTime(scenario))
    throw new UsageError(`--times applies to real processes. ${scenario.name} is simulated, and replays exactly.`);
  return isRealTime(scenario);
}

async function conclude(
  args: ReplayArguments & Target,
  opened: OpenedRepro,
  outcome: RunOutcome,
  wallMs: number,
): Promise<number> {
  const { repro, kind, entry, differences: before, notices: known } = opened;
  const terminal = makeTerminal(args);
  const { result } = outcome;
  const notices = [...known, ...notesOnDeletedRules(repro, outcome)];
  const isSame = result.digest === repro.digest;
  const after = [
    ...(isSame ? [] : differencesOfNode(repro)),
    ...changedPrograms(repro, result.programs, outcome.packages),
  ];
  const differences = [...before, ...after];
  if (!args.json) for (const each of after) terminal.err(`${terminal.style.yellow("differs:")} ${each}\n`);
  const property = firstInvalid(result);
  const changed = [
    ...(result.verdict === repro.verdict ? [] : [`verdict ${result.verdict}, recorded ${repro.verdict}`]),
    ...(property === repro.property ? [] : [`property ${property ?? "none"}, recorded ${repro.property ?? "none"}`]),
  ];
  if (args.json) {
    const digest = isSame ? [] : [`digest ${result.digest}, recorded ${repro.digest}`];
    const warnings = [...opened.elsewhere, ...notices, ...differences, ...digest, ...changed, ...warningsOf(result)];
    terminal.out(`${JSON.stringify({ ...result, wallMs, warnings }, null, 2)}\n`);
  } else {
    const at = args.scenario === undefined ? "" : ` ${shellFlag("--scenario", args.scenario)}`;
    printReplay(terminal, {
      outcome: leadingWith(outcome, kind),
      scenario: entry.scenario,
      recordedDigest: repro.digest,
      recordedPlan: repro.input.plan,
      changed,
      notices,
      next:
        result.verdict === "failed"
          ? { label: "explain", replay: terminal.command(`explain ${args.name}${at}`) }
          : { label: "details", replay: terminal.command(`replay ${args.name}${at} --verbose`) },
    });
  }
  const isUnexplained =
    !isSame && repro.digest !== null && before.length === 0 && !hasEditedCode(repro, outcome.packages);
  if (isUnexplained && entry.ref.file !== null && !isInspected(args)) await printVariables(terminal, opened);
  // If environment variables or the tape of recorded choices may have changed, a digest other than the recorded one
  // proves no nondeterminism. The run is then compared with a repetition of itself.
  const mayHaveOtherInput =
    changedVariables(repro).length > 0 ||
    editedParts(repro).includes("input.tape") ||
    (differences.length === 0 && setVariables(repro).length > 0);
  if (!isSame && mayHaveOtherInput && result.digest !== null && !isInspected(args))
    return compareWithRepetition(terminal, opened, result);
  // A digest mismatch suggests nondeterminism only if no known difference explains it. A repro has no digest if its run
  // hit a limit of the machine, as an endless loop does.
  if (isSame || differences.length > 0 || repro.digest === null) return exitOfVerdict(result.verdict);
  if (isInspected(args)) {
    terminal.err("The digest differs. An expression that the debugger evaluated may have changed the run.\n");
    return exitOfVerdict(result.verdict);
  }
  const unsure = unhashed(repro.sources);
  const recordsEdits = repro.recorded !== undefined;
  terminal.err(`${divergenceText(unsure, recordsEdits)}\n`);
  return unsure.length > 0 || !recordsEdits ? exitOfVerdict(result.verdict) : EXIT.nondeterminism;
}

/**
 * Repeats a replay in a worker, and returns the exit code. The worker executes the run twice, because state that a
 * module keeps affects only its second run.
 */
async function compareWithRepetition(terminal: Terminal, opened: OpenedRepro, result: RunResult): Promise<number> {
  const { repro, entry, runnerEntry } = opened;
  const as = { ...recordedOptions(opened), scenario: entry.ref, isValidating: result.specification !== undefined };
  const batchRunner = new Executor({ entry: runnerEntry }).batchRunner({ workers: 1 });
  const results = await batchRunner.run(as, [repro.input, repro.input]).finally(() => batchRunner.close());
  const digests = results.flatMap((each) => (each?.type === "done" ? each.summary.digest : []));
  if (digests.length < results.length) {
    terminal.err("A repetition of the run did not end, so Seedbed could not check that the run is deterministic.\n");
    return exitOfVerdict(result.verdict);
  }
  const [repeated = result.digest] = digests.filter((digest) => digest !== result.digest);
  terminal.err(`${repetitionText(result.digest, repeated)}\n`);
  return repeated === result.digest ? exitOfVerdict(result.verdict) : EXIT.nondeterminism;
}

async function printVariables(terminal: Terminal, opened: OpenedRepro): Promise<void> {
  const { repro, entry } = opened;
  const run = (scenario: Scenario): Promise<RunOutcome> =>
    opened.execute(scenario, repro.input, recordedOptions(opened));
  const variables = repro.variables ? setVariables(repro) : await interruptible(() => variablesReadBy(entry.ref, run));
  if (variables.length > 0) terminal.err(`${terminal.style.yellow("may differ:")} ${variablesText(variables)}\n`);
}
