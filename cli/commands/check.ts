/** `seedbed check`: verifies recorded histories, in any supported format, with a checker. */
import { EXIT, UsageError, worstExit } from "../../runtime/command/errors.ts";
import { unmarked } from "../../checkers/marked-values.ts";
import { type CheckedHistory, checkLines } from "../report/check.ts";
import { pairs } from "../../runtime/command/values.ts";
import type { CheckRequest, FileResult, Refusal } from "../check-file.ts";
import type { CheckJob, JobResult } from "../check-process.ts";
import { checkInChild } from "../check-runner.ts";
import { historyCommand } from "../history-command.ts";
import { makeTerminal } from "../terminal.ts";

export type CheckArguments = {
  readonly files: readonly string[];
  readonly format?: string | undefined;
  readonly model?: string | undefined;
  readonly option: readonly string[];
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
};

/**
 * Checks all files in a child process, even if some cannot be checked. Returns the exit code of the worst result; a
 * file that cannot be checked causes a UsageError (exit code 64). After Ctrl-C it prints the results so far.
 */
export async function supervisedCheckCommand(args: CheckArguments): Promise<number> {
  const request = requestOf(args);
  const results = await checkUntilSignal(args.files, request);
  if (results.length === args.files.length) return printResults(results, args);
  if (results.length > 0) printResults(results, args);
  return EXIT.interrupted;
}

/** Checks the files in a child process. After SIGINT or SIGTERM, returns only the finished results. */
export async function checkUntilSignal(
  files: readonly string[],
  request: Omit<CheckJob, "file">,
): Promise<JobResult[]> {
  const interrupt = new AbortController();
  const onSignal = (): void => interrupt.abort();
  process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
  try {
    return await checkInChild(files, request, interrupt.signal);
  } finally {
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}

export function requestOf({
  format,
  model,
  option,
}: Pick<CheckArguments, "format" | "model" | "option">): CheckRequest {
  return { format, model, options: pairs("--option", option) };
}

/**
 * Prints the results and returns the exit code. If a file could not be checked, throws UsageError after printing the
 * other results.
 */
export function printResults(results: readonly FileResult[], args: CheckArguments): number {
  const terminal = makeTerminal(args);
  const checked = results.filter((result): result is CheckedHistory => !("refused" in result));
  const refused = results.filter((result): result is Refusal => "refused" in result);
  // If no file could be checked, there is no result to print, only the reasons.
  if (checked.length === 0) throw new UsageError(refused.map(({ refused: reason }) => reason).join("\n"));
  const totals = { valid: 0, invalid: 0, unknown: 0 };
  for (const { verdict } of checked) totals[verdict]++;
  if (args.json) {
    const files = results.map((result) =>
      "refused" in result ? { file: result.file, error: result.refused } : result,
    );
    const report = args.files.length === 1 ? files[0] : { files, totals: { ...totals, refused: refused.length } };
    terminal.out(`${JSON.stringify(unmarked(report), null, 2)}\n`);
  } else {
    for (const result of checked) for (const line of checkLines(result, terminal.style)) terminal.out(`${line}\n`);
    if (results.length > 1) {
      const rest = refused.length === 0 ? "" : `, ${refused.length} not checked`;
      terminal.out(
        `${results.length} files: ${totals.valid} valid, ${totals.invalid} invalid, ${totals.unknown} unknown${rest}\n`,
      );
    }
    const invalid = checked.find(({ verdict }) => verdict === "invalid");
    // Name the model, so that `report` takes the file for a history whatever it looks like.
    if (invalid !== undefined)
      terminal.out(
        `To see the violation: ${historyCommand("report", invalid.file, { ...requestOf(args), model: invalid.model })} --open\n`,
      );
  }
  if (refused.length > 0) throw new UsageError(refused.map(({ refused: reason }) => reason).join("\n"));
  return worstExit(
    checked.map(({ verdict }) => ({ valid: EXIT.held, invalid: EXIT.failed, unknown: EXIT.unknown })[verdict]),
  );
}
