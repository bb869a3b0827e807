/** `seedbed report`: one run as a page for the browser. */
import * as path from "node:path";
import { StoredCampaign } from "../../campaign/stored-campaign.ts";
import { StoredFailure } from "../../campaign/stored-failure.ts";
import { nearestHolding } from "../report/comparison.ts";
import { explanationPart } from "../report/html/explanation-data.ts";
import type { PageExplanation } from "../report/html/page-data.ts";
import { runPage } from "../report/html/run-data.ts";
import { writePages } from "../report/html/stored-pages.ts";
import { formatPage } from "../report/html/write-page.ts";
import type { Terminal } from "../report/reporters.ts";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { workerCount } from "../arguments.ts";
import { type ExplainableRun, explainRun, failingIn } from "../explain-run.ts";
import { isReproFile } from "../input.ts";
import { openInBrowser } from "../open-in-browser.ts";
import { shellPath } from "../../runtime/shell.ts";
import { makeTerminal } from "../terminal.ts";
import { eventNumber, type TracedArguments, tracedRun } from "../traced-run.ts";
import { writeOut } from "../write-out.ts";

export type ReportArguments = TracedArguments & {
  readonly json: boolean;
  readonly out?: string | undefined;
  readonly open: boolean;
  /** --no-explain: false. */
  readonly explain?: boolean | undefined;
  /** --around: an event that has to be in the page of a long run. */
  readonly around?: string | undefined;
};

/** An explanation runs a few hundred schedules. */
const EXPLAIN_MS_MAX = 30_000;

/** Writes the page, or those of a stored campaign, and prints where it is. */
export async function reportCommand(args: ReportArguments): Promise<number> {
  if (StoredCampaign.isIn(args.target)) return campaignReport(args);
  const around = eventNumber(args.around);
  const terminal = makeTerminal(args);
  const traced = await tracedRun("report", args);
  const { outcome, replay, run } = traced;
  const { scenario, seed, verdict } = outcome.result;
  const beside = isReproFile(args.target)
    ? new StoredFailure(path.dirname(args.target)).path("page")
    : `${scenario}-${seed.replace(/[^\w.-]/g, "_").slice(0, 60)}.html`;
  const file = args.out ?? beside;
  const comparison = outcome.result.verdict === "failed" ? await nearestHolding(outcome, run) : null;
  const explanation = args.explain === false ? null : await explanationOf(traced, terminal);
  writeOut(file, await formatPage(runPage(outcome, { replay, comparison, explanation, around })));
  if (args.json) terminal.out(`${JSON.stringify({ scenario, seed, verdict, file })}\n`);
  else terminal.out(`${file}\n`);
  if (args.open) openInBrowser(file);
  return 0;
}

/** Null where there is nothing to explain, or no time: a run that was not shrunk may take longer. */
async function explanationOf(run: ExplainableRun, terminal: Terminal): Promise<PageExplanation | null> {
  const failing = failingIn(run.outcome);
  if (failing === null) return null;
  const signal = AbortSignal.timeout(EXPLAIN_MS_MAX);
  const explanation = await explainRun(run, failing, { workers: workerCount(undefined), signal });
  if (explanation !== null) return explanationPart(explanation, run.outcome);
  const seconds = EXPLAIN_MS_MAX / 1000;
  terminal.err(
    `The page does not say why it failed: that takes longer than ${seconds} s here. explain has no limit.\n`,
  );
  return null;
}

async function campaignReport(args: ReportArguments): Promise<number> {
  const { target, open } = args;
  const stray = [args.seed, args.plan, args.scenario, args.out, args.around, args.set[0]].some(
    (value) => value !== undefined,
  );
  if (stray) throw new UsageError(`report of the campaign in ${target} takes --open and --json alone.`);
  const report = new StoredCampaign(target).report();
  const terminal = makeTerminal(args);
  const file = await writePages(target, report, (repro) => terminal.command(`replay ${shellPath(repro)}`));
  terminal.out(args.json ? `${JSON.stringify({ verdict: report.verdict, file })}\n` : `${file}\n`);
  if (open) openInBrowser(file);
  return EXIT.held;
}
