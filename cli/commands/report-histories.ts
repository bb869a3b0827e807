/** `seedbed report HISTORY`: checks recorded histories as `check` does, and writes an HTML page for each. */
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { historyCommand } from "../history-command.ts";
import { eventNumber } from "../traced-run.ts";
import { writeOut } from "../write-out.ts";
import { checkUntilSignal, requestOf } from "./check.ts";
import type { ReportArguments } from "./report.ts";

/** The path of a history's page, and its verdict as `check` prints it. */
export type HistoryReport = { readonly file: string; readonly verdict: string };

/**
 * Writes the pages, and returns them with the reason for each file that has none. After an interrupt, the remaining files
 * have neither. Throws UsageError for a wrong flag.
 */
export async function reportHistories(
  files: readonly string[],
  args: ReportArguments,
): Promise<{ readonly reports: readonly HistoryReport[]; readonly refusals: readonly string[] }> {
  if ((args.seed ?? args.plan ?? args.set[0] ?? args.strategy ?? args.scenario) !== undefined)
    throw new UsageError("report of a history takes no --seed, --set, --plan, --strategy or --scenario.");
  if (args.out !== undefined && files.length > 1)
    throw new UsageError(
      `--out names one page, but there are ${files.length} histories. Omit it, or give one history.`,
    );
  if (files.some((file) => args.out !== undefined && path.resolve(file) === path.resolve(args.out)))
    throw new UsageError(`${args.out} is the history, and would be lost. Choose another file with --out.`);
  const request = requestOf({ ...args, option: args.option ?? [] });
  const reports: HistoryReport[] = [];
  const refusals: string[] = [];
  for (const history of files) {
    const page = { replay: historyCommand("check", history, request), around: eventNumber(args.around) };
    const [result] = await checkUntilSignal([history], { ...request, page });
    if (result === undefined) break;
    if ("refused" in result) refusals.push(result.refused);
    else if (result.html === undefined) refusals.push(`${history}: ${result.reason}`);
    else {
      // Jepsen gives the histories of all its tests the same name.
      const name = path.basename(history);
      const file =
        args.out ??
        `${name}${reports.some((each) => each.file === `${name}.html`) ? `-${reports.length + 1}` : ""}.html`;
      writeOut(file, result.html);
      reports.push({ file, verdict: result.verdict });
    }
  }
  return { reports, refusals };
}
