/** `seedbed explain`: why a recorded run failed. */
import { explanationLines } from "../report/explanation.ts";
import { asUsageError, reproPlaces } from "../../run/demand-input.ts";
import type { RunOutcome, RunVerdict } from "../../run/result.ts";
import { EXIT, exitOfVerdict, UsageError } from "../../runtime/errors.ts";
import { workerCount } from "../arguments.ts";
import { explainRun, failingIn } from "../explain-run.ts";
import { isReproFile } from "../input.ts";
import { openRepro, recordedOptions } from "../open-repro.ts";
import { makeTerminal } from "../terminal.ts";

export type ExplainArguments = {
  readonly target: string;
  readonly scenario?: string | undefined;
  readonly workers?: string | undefined;
  readonly json: boolean;
  readonly color?: boolean | undefined;
};

export async function explainCommand(args: ExplainArguments): Promise<number> {
  const { target } = args;
  const workers = workerCount(args.workers);
  if (!isReproFile(target))
    throw new UsageError(`explain ${target}: give the path of a repro.json. A campaign writes one for each failure.`);
  const terminal = makeTerminal(args);
  const opened = await openRepro(target, args.scenario, (found) => {
    for (const each of found) terminal.err(`${terminal.style.yellow("differs:")} ${each}\n`);
  });
  const { scenario, ref } = opened.entry;
  // What is explained is the first violation: a run that went on behind it ends there now.
  const { isValidating = false, soleProperty } = recordedOptions(opened);
  const options = { isValidating, ...(soleProperty === undefined ? {} : { soleProperty }) };
  let outcome: RunOutcome;
  try {
    outcome = await opened.execute(scenario, opened.repro.input, { ...options, isTracing: true });
  } catch (error) {
    throw asUsageError(error, reproPlaces(target));
  }
  const { result } = outcome;
  const failing = failingIn(outcome);
  if (failing === null) {
    terminal.err(`${result.scenario}: ${whyNot(result.verdict)}.\n`);
    return exitOfVerdict(result.verdict);
  }
  const interrupt = new AbortController();
  const onSignal = (): void => interrupt.abort();
  process.once("SIGINT", onSignal).once("SIGTERM", onSignal);
  const run = { outcome, scenario, as: { scenario: ref, ...options }, runnerEntry: opened.runnerEntry };
  try {
    const explanation = await explainRun(run, failing, { workers, signal: interrupt.signal });
    if (explanation === null) return EXIT.interrupted;
    if (args.json) terminal.out(`${JSON.stringify(explanation, null, 2)}\n`);
    else for (const line of explanationLines(explanation, outcome)) terminal.out(`${line}\n`);
    return EXIT.failed;
  } finally {
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}

function whyNot(verdict: RunVerdict): string {
  if (verdict === "failed") return "it has no plan and no operations to explain";
  return verdict === "held" ? "it does not fail any more" : `it is ${verdict} now`;
}
