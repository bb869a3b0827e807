/** `seedbed tla coverage`: model-checks a specification, and prints how often each action was taken. */
import { coverageLines, reportLines, toJson } from "../report/tla/check.ts";
import { exitCodeOf } from "../../tla/runner/engine.ts";
import { findModel } from "../../tla/runner/model-files.ts";
import { makeTerminal } from "../terminal.ts";
import { breadthFirst, runModel, type TlaModelArguments } from "../tla-model.ts";

export async function tlaCoverageCommand(args: TlaModelArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const files = findModel(args);
  const run = await runModel(files, { ...breadthFirst(args), continueAfterViolation: true }, args);
  const reported = { files, ...run };
  if (args.json) {
    const coverage = run.report.coverage.map(({ action, span, taken, distinct }) => ({
      action,
      module: span.module,
      line: span.line,
      taken,
      distinct,
    }));
    terminal.out(`${JSON.stringify({ ...toJson(reported), coverage }, null, 2)}\n`);
  } else {
    for (const line of [...coverageLines(reported), "", ...reportLines(reported, terminal.style)])
      terminal.out(`${line}\n`);
  }
  return exitCodeOf(run.report);
}
