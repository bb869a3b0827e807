/** Reruns a repro, or a seed of a scenario, with tracing enabled, for commands that show what happened in a run. */
import { asUsageError, reproPlaces } from "../run/definition/demand-input.ts";
import { execute } from "../run/execute.ts";
import type { RunInput, RunOutcome } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import type { ExplainableRun } from "../explain/explain-run.ts";
import { commandFor, type InputFlags, inputOf, isReproFile, oneScenario, timed } from "./input.ts";
import { interruptible } from "./interruptible.ts";
import { leadingWith } from "./report/leading-kind.ts";
import { describing, openRepro, recordedOptions, differencesOfNode } from "./open-repro.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import { makeTerminal } from "./terminal.ts";
import { toolCommand } from "./tool-command.ts";

export type TracedArguments = InputFlags & {
  /** The path of a repro file, or the name or file of a scenario if `--seed` is given. */
  readonly target: string;
  /** `--scenario`: the current path of the repro's scenario file, if it has moved. */
  readonly scenario?: string | undefined;
  readonly color?: boolean | undefined;
};

export type TracedRun = ExplainableRun & {
  /** The command that replays the run. */
  readonly replay: string;
  /** Runs another input in the same way as this run: with the same build of the code, and with a trace. */
  readonly run: (input: RunInput) => Promise<RunOutcome>;
};

const TRACED = { isTracing: true, isTracingContents: true };

/** Options with which a command changes how `tracedRun` executes the run. */
export type TracedAs = Partial<typeof TRACED> & {
  /** Wraps the scenario before it is run. The returned scenario must behave like the original. */
  readonly through?: (scenario: Scenario) => Scenario;
  readonly isValidating?: boolean;
  readonly eventsMax?: number;
};

/**
 * Runs a repro or a seed with tracing. For a repro, prints to stderr what differs from the recorded run. `command`
 * names the calling command in error messages. Throws UsageError if the target cannot be run.
 */
export function tracedRun(command: string, args: TracedArguments, as: TracedAs = {}): Promise<TracedRun> {
  return isReproFile(args.target) ? ofRepro(command, args, as) : ofSeed(command, args, as);
}

async function ofRepro(command: string, args: TracedArguments, { through, ...more }: TracedAs): Promise<TracedRun> {
  const { target } = args;
  if (args.seed !== undefined || args.set.length > 0 || args.plan !== undefined)
    throw new UsageError(`${command} of a repro takes no --seed, --set or --plan: the file contains them.`);
  const terminal = makeTerminal(args);
  const opened = await openRepro(target, args.scenario, (found) => {
    for (const each of found) terminal.err(`${terminal.style.yellow("differs:")} ${each}\n`);
  });
  try {
    const { entry, repro } = opened;
    const recorded = recordedOptions(opened);
    const options = { ...TRACED, ...recorded, ...more };
    const scenario = through?.(entry.scenario) ?? entry.scenario;
    const run = (input: RunInput): Promise<RunOutcome> => opened.execute(scenario, input, options);
    const outcome = await interruptible(() => run(repro.input));
    const { digest } = outcome.result;
    if (digest !== repro.digest)
      terminal.err(
        `This run has digest ${digest}; the recorded digest is ${[repro.digest, ...differencesOfNode(repro)].join(". ")}.\n`,
      );
    const as = { scenario: entry.ref, ...recorded };
    const at = args.scenario === undefined ? "" : ` ${shellFlag("--scenario", args.scenario)}`;
    const replay = `${toolCommand()} replay ${shellPath(target)}${at}`;
    return {
      outcome,
      replay,
      run,
      scenario: entry.scenario,
      as,
      execute: opened.execute,
      runnerEntry: opened.runnerEntry,
    };
  } catch (error) {
    throw asUsageError(error, reproPlaces(target));
  }
}

async function ofSeed(command: string, args: TracedArguments, { through, ...more }: TracedAs): Promise<TracedRun> {
  const { target, seed } = args;
  if (seed === undefined)
    throw new UsageError(`${command} ${target}: give the seed with --seed, or the path of a repro.json.`);
  if (args.scenario !== undefined)
    throw new UsageError(`--scenario applies only to a repro, and ${target} is not a repro.`);
  const entry = await oneScenario(target);
  const scenario = through?.(entry.scenario) ?? entry.scenario;
  const options = { ...TRACED, ...more };
  const { outcome } = await timed({ ...entry, scenario }, inputOf(args, seed), options, args.plan);
  const described = describing({ execute, kind: undefined });
  const run = (input: RunInput): Promise<RunOutcome> => described(scenario, input, options);
  const replay = commandFor("replay", target, seed, args);
  return {
    outcome: leadingWith(outcome),
    replay,
    run,
    execute: described,
    scenario: entry.scenario,
    as: { scenario: entry.ref },
  };
}

/** Parses the value of `--around`, an event number. Throws UsageError if it is not a number. */
export function eventNumber(around: string | undefined): number | undefined {
  if (around !== undefined && !/^\d{1,9}$/.test(around))
    throw new UsageError(`--around: expected the number of an event, found ${quoted(around)}.`);
  return around === undefined ? undefined : Number(around);
}
