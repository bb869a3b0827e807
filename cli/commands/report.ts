/** `seedbed report`: writes the HTML report of a repro, a seed, a stored campaign or a recorded history. */
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { optimizeLate } from "../../runtime/processes/spawn.ts";
import { isHistoryFile } from "../history-file.ts";
import { isReproFile } from "../input.ts";
import { interruptible } from "../interruptible.ts";
import { latestCampaign, targetOf } from "../latest-campaign.ts";
import { type ReportOptions, type ReportResult, writeReport, writeRunReport } from "../library/report.ts";
import { openInBrowser } from "../open-in-browser.ts";
import { noticePrinter } from "../print-notice.ts";
import { withProgress } from "../report/progress.ts";
import { makeTerminal } from "../terminal.ts";
import { eventNumber, type TracedArguments, tracedRun } from "../traced-run.ts";
import { reportHistories } from "./report-histories.ts";

export type ReportArguments = Omit<TracedArguments, "target"> & {
  readonly target?: string | undefined;
  /** The history files after the first, which is `target`. */
  readonly histories?: readonly string[];
  readonly format?: string | undefined;
  readonly model?: string | undefined;
  readonly option?: readonly string[];
  readonly json: boolean;
  readonly out?: string | undefined;
  readonly open: boolean;
  /** False if `--no-explain` was given, which omits the explanation of the failure from the report. */
  readonly explain?: boolean | undefined;
  /** `--around`: the number of an event that the report must include when a long run does not fit in the page. */
  readonly around?: string | undefined;
};

export async function reportCommand(given: ReportArguments): Promise<number> {
  optimizeLate();
  const terminal = makeTerminal(given);
  const { histories = [], format, model, option = [] } = given;
  if ((histories[0] ?? format ?? model ?? option[0]) !== undefined || isHistoryFile(given.target ?? "")) {
    if (given.target === undefined) throw new UsageError("report: --format, --model and --option need a history file.");
    const { reports, refusals } = await reportHistories([given.target, ...histories], given);
    if (!given.json) for (const { file } of reports) terminal.out(`${file}\n`);
    else if (reports.length > 0) terminal.out(`${JSON.stringify(histories.length === 0 ? reports[0] : reports)}\n`);
    if (given.open) for (const { file } of reports) openInBrowser(file);
    if (refusals.length > 0) throw new UsageError(refusals.join("\n"));
    return reports.length > histories.length ? EXIT.held : EXIT.interrupted;
  }
  const { target } = targetOf("report", given.target ?? latestCampaign("report"), given.seed);
  const args = { ...given, target };
  const result = await withProgress(terminal, (onProgress, clear) =>
    write(args, {
      out: args.out,
      scenarioFile: args.scenario,
      hasExplanation: args.explain,
      aroundEvent: eventNumber(args.around),
      onNotice: noticePrinter(terminal, clear),
      onProgress,
    }),
  );
  terminal.out(`${args.json ? JSON.stringify(result) : result.file}\n`);
  if (args.open) openInBrowser(result.file);
  return EXIT.held;
}

async function write(args: ReportArguments & TracedArguments, options: ReportOptions): Promise<ReportResult> {
  const { target } = args;
  const hasInput = (args.seed ?? args.plan ?? args.set[0]) !== undefined;
  if (StoredCampaign.isIn(target)) {
    if (hasInput || (args.scenario ?? args.out ?? args.around) !== undefined)
      throw new UsageError(`report of the campaign in ${target} takes only --no-explain, --open and --json.`);
    return interruptible(() => writeReport(target, options));
  }
  if (isReproFile(target)) {
    if (hasInput) throw new UsageError("report of a repro takes no --seed, --set or --plan: the file contains them.");
    return interruptible(() => writeReport(target, options));
  }
  options.onProgress?.("report: running the seed with its trace");
  const traced = await tracedRun("report", args);
  const { scenario, seed } = traced.outcome.result;
  return writeRunReport(traced, args.out ?? `${scenario}-${seed.replace(/[^\w.-]/g, "_").slice(0, 60)}.html`, options);
}
