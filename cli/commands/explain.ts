/** `seedbed explain`: why a recorded run failed. */
import { EXIT, exitOfVerdict } from "../../runtime/errors.ts";
import { optimizeLate } from "../../runtime/spawn.ts";
import { abortOnSignals } from "../abort-on-signals.ts";
import { workerCount } from "../arguments.ts";
import { targetOf } from "../latest-campaign.ts";
import { explainAs } from "../library/explain.ts";
import { noticePrinter } from "../print-notice.ts";
import { withProgress } from "../report/progress.ts";
import { makeTerminal } from "../terminal.ts";

export type ExplainArguments = {
  readonly target?: string | undefined;
  readonly scenario?: string | undefined;
  readonly workers?: string | undefined;
  readonly all?: boolean | undefined;
  readonly json: boolean;
  readonly color?: boolean | undefined;
};

export async function explainCommand(args: ExplainArguments): Promise<number> {
  optimizeLate();
  const terminal = makeTerminal(args);
  const { target, name, isNumbered } = targetOf("explain", args.target);
  const interrupt = new AbortController();
  const releaseSignals = abortOnSignals(interrupt);
  try {
    const result = await withProgress(terminal, (onProgress, clear) =>
      explainAs(name, target, {
        scenarioFile: args.scenario,
        workers: workerCount(args.workers),
        hasAllSteps: args.all,
        signal: interrupt.signal,
        onNotice: noticePrinter(terminal, clear),
        onProgress,
      }),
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
    releaseSignals();
  }
}
