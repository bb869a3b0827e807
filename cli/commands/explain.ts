/** `seedbed explain`: explains why a recorded run, or the run of one seed, failed. */
import { EXIT, exitOfVerdict, UsageError } from "../../runtime/command/errors.ts";
import { optimizeLate } from "../../runtime/processes/spawn.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { workerCount } from "../arguments.ts";
import { explainShrunk } from "../explain-shrunk.ts";
import { targetOf } from "../latest-campaign.ts";
import { explainAs, type CommandOptions, explainOutcome, type ExplainResult } from "../library/explain.ts";
import { noticePrinter } from "../print-notice.ts";
import { withProgress } from "../report/progress.ts";
import { makeTerminal } from "../terminal.ts";
import { type InputFlags, isReproFile, oneScenario } from "../input.ts";
import { type TracedArguments, tracedRun } from "../traced-run.ts";
import { isValidated } from "../../run/specification/validation.ts";
import { runsEpisodes } from "../../run/episodes/episodes.ts";

export type ExplainArguments = Partial<InputFlags> & {
  readonly target?: string | undefined;
  readonly scenario?: string | undefined;
  readonly workers?: string | undefined;
  readonly shrink?: boolean | undefined;
  readonly all?: boolean | undefined;
  readonly json: boolean;
  readonly quiet?: boolean | undefined;
  readonly color?: boolean | undefined;
};

const DRAFT = "A first explanation. No rerun has tested yet which of its faults the failure needs:";
/** If the analysis has taken this long, a draft of the steps is printed. */
const DRAFT_MS = 2000;

export async function explainCommand(args: ExplainArguments): Promise<number> {
  optimizeLate();
  const terminal = makeTerminal(args);
  const { target, name, isNumbered } = targetOf("explain", args.target, args.seed, args.shrink === false);
  // Do not shrink with --json, because the indexes in the JSON must refer to the run that the user gave.
  const shrinks = args.shrink === true && !args.json;
  const interrupt = new AbortController();
  // A run in this process cannot be aborted, so until there are steps to print, a signal ends the process at once.
  let releaseSignals: (() => void) | undefined;
  let draftDueMs = performance.now() + DRAFT_MS;
  try {
    const result = await withProgress(terminal, (onProgress, clear) =>
      explain(
        name,
        { ...args, target, set: args.set ?? [], shrinks, isNumbered },
        {
          scenarioFile: args.scenario,
          workers: workerCount(args.workers),
          hasAllSteps: args.all,
          writesStory: !args.json,
          signal: interrupt.signal,
          onNotice: noticePrinter(terminal, clear),
          onProgress,
          onResumable: () => {
            releaseSignals ??= abortOnSignals(interrupt);
          },
          isDraftDue: () => performance.now() > draftDueMs,
          onDraft:
            args.json || args.quiet
              ? undefined
              : (lines) => {
                  clear();
                  draftDueMs = Infinity;
                  for (const line of [DRAFT, ...lines, ""]) terminal.err(`${line}\n`);
                },
        },
      ),
    );
    if (result.kind === "unexplained") {
      terminal.err(`${result.reason}\n`);
      return exitOfVerdict(result.verdict);
    }
    if (args.json) terminal.out(`${JSON.stringify(result.explanation, null, 2)}\n`);
    else for (const line of result.lines) terminal.out(`${line}\n`);
    if (isNumbered && !args.json)
      terminal.out(
        `Keep it as a regression test: ${terminal.command(`keep ${name}`)}\nOr tolerate it until it is fixed: ${terminal.command(`keep ${name} --known "reason"`)}\n`,
      );
    return EXIT.failed;
  } catch (error) {
    if (interrupt.signal.aborted) return EXIT.interrupted;
    throw error;
  } finally {
    releaseSignals?.();
  }
}

type Request = TracedArguments & { readonly shrinks: boolean; readonly isNumbered: boolean };

async function explain(name: string, args: Request, options: CommandOptions): Promise<ExplainResult> {
  const { target, seed } = args;
  if ((seed ?? args.plan ?? args.set[0] ?? args.strategy) === undefined)
    return (
      (args.shrinks && (await explainShrunk(target, options, args.isNumbered && name))) ||
      explainAs(name, target, options)
    );
  if (seed === undefined || isReproFile(target))
    throw new UsageError("explain takes either a repro alone, or a scenario with --seed, as in: explain kv --seed 7");
  const { scenario } = await oneScenario(target);
  // Validate the run against the specification as `replay` does, because the failure may be a mismatch with the
  // specification.
  const isValidating = isValidated("sampled", scenario, seed, 1);
  const run = await tracedRun("explain", args, {
    isValidating,
    isTracing: !runsEpisodes(scenario, seed),
    isTracingContents: false,
  });
  const shrunk = args.shrinks && (await explainShrunk(run, options));
  return shrunk || explainOutcome({ ...run, as: { ...run.as, isValidating } }, run.replay, options);
}
