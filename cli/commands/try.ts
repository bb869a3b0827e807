/**
 * `seedbed try`: tests an application that has no scenario yet. Probes it, generates a scenario and runs its
 * episodes. If those find nothing, it injects random faults and explains the first failure.
 */
import * as path from "node:path";
import type { CampaignResult } from "../../campaign/conduct.ts";
import { controlText } from "../../campaign/failures/control-findings.ts";
import { forgetUserFiles } from "../../runtime/user-code/reload.ts";
import { type FailureKind, FailureKinds } from "../../campaign/failures/kinds.ts";
import { isFailureOf, type ShrunkFailure } from "../../campaign/shrink/failures.ts";
import type { PropertyResult } from "../../run/result.ts";
import { EXIT, worstExit } from "../../runtime/command/errors.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import { PORT } from "../../services/gaps.ts";
import { isJob } from "../../services/jobs/job-steps.ts";
import { accountLines } from "../report/account.ts";
import { progressReporter, type Reporter, type Terminal } from "../report/reporters.ts";
import { counted } from "../report/style.ts";
import { restartLines, untestedLines } from "../report/untested.ts";
import { makeTerminal } from "../terminal.ts";
import { hasStart, type LaunchArguments } from "../try/launch.ts";
import { tryProcesses } from "../try/processes.ts";
import { CAMPAIGN_FLAGS, runEpisodes } from "../try/episodes.ts";
import { EngineChoice, refusalIn } from "../try/engine.ts";
import { memoryLines } from "../try/found.ts";
import { type PrepareArguments, prepare } from "../try/prepare.ts";
import { campaignWithShrinking } from "./campaign.ts";
import { explainCommand } from "./explain.ts";

export type TryArguments = PrepareArguments &
  LaunchArguments & {
    readonly budget?: string | undefined;
    readonly engine?: string | undefined;
    readonly exhaustive?: boolean | undefined;
    readonly seeds?: string | undefined;
    readonly base?: string | undefined;
    readonly workers?: string | undefined;
    readonly color?: boolean | undefined;
  };

const SEEDS = "30";
/**
 * Time limit for shrinking. It is enough for the few operations that a service's failure usually needs; `seedbed
 * shrink` can continue from there.
 */
const SHRINK_BUDGET = "20s";
/** `seedbed try` stops at the first failure. Finding further failures is left to a campaign. */
const FAILURES_MAX = "1";
/**
 * The name of the property that `--durable` adds. Its violations are searched for and explained before any other
 * failure.
 */
const DURABLE = "remembers";

export function tryCommand(args: TryArguments): Promise<number> {
  if (hasStart(args, { budget: args.budget })) return tryProcesses(args, makeTerminal(args));
  return tryOnce(args, makeTerminal(args), new EngineChoice(args.engine), false);
}

/**
 * Prepares the scenario, and runs its episodes and then random faults. `isRepeated` is true if an earlier attempt had
 * to fall back to another Postgres engine.
 */
async function tryOnce(
  args: TryArguments,
  terminal: Terminal,
  choice: EngineChoice,
  isRepeated: boolean,
): Promise<number> {
  const { scenario, retention, isFailing, failing, record, isSilent, isEmpty } = prepare(
    args,
    terminal,
    choice,
    isRepeated,
  );
  if (isFailing) return EXIT.failed;
  if (isEmpty) return EXIT.unknown;
  const { workers, base, color, runTimeout, seeds = SEEDS } = args;
  const shared = { ...CAMPAIGN_FLAGS, scenarios: [scenario], workers, color, runTimeout };
  const kinds = new FailureKinds();
  let refusal = null as string | null;
  const endsAt = (properties: readonly PropertyResult[]): boolean => {
    if (choice.canFallBack) refusal ??= refusalIn(properties);
    return refusal !== null;
  };
  const isAbandoned = (): boolean => refusal !== null;
  const systematic = { ...shared, exhaustive: args.exhaustive };
  const { exitCode: ofEpisodes, report } = await runEpisodes(systematic, terminal, { endsAt }, isAbandoned);
  // With --durable, continue even if the episodes failed, because only runs with random faults check durability.
  if (refusal === null && (ofEpisodes === EXIT.interrupted || (ofEpisodes === EXIT.failed && !args.durable))) {
    const go = terminal.command(`campaign ${shellPath(scenario)}`);
    for (const line of accountLines(report?.account)) terminal.out(`${line}\n`);
    if (ofEpisodes === EXIT.failed)
      terminal.out(`\nnext: fix or accept the findings. Then run them again, with random faults too:\n  ${go}\n`);
    return ofEpisodes;
  }
  const limits = { maxFailures: FAILURES_MAX, shrink: true, shrinkBudget: SHRINK_BUDGET };
  const wanted = args.durable ? { failuresOf: DURABLE } : {};
  const withFaults = (): Promise<CampaignResult> => {
    terminal.err("injecting faults …\n");
    const campaign = { ...shared, ...limits, seeds, base, episodes: "skip" };
    const extras = { ...wanted, endsAt, earlierEpisodes: report?.episodes };
    return campaignWithShrinking(campaign, [briefReporter(terminal, kinds, isAbandoned)], extras);
  };
  const { exitCode, shrunk, stored }: CampaignResult =
    refusal === null ? await withFaults() : { exitCode: ofEpisodes, shrunk: [], unshrunk: new Map() };
  if (refusal !== null) {
    const { name, engine } = choice;
    choice.fallBack(refusal);
    terminal.out(`${name} could not serve a run: starting again with ${choice.name}\n`);
    for (const { kind } of kinds.open())
      terminal.out(`  another run failed (${kind}); to see it again, set engine: "${engine}" in ${scenario}\n`);
    forgetUserFiles();
    return tryOnce(args, terminal, choice, true);
  }
  if (exitCode === EXIT.interrupted) return exitCode;
  for (const line of memoryLines(retention)) terminal.out(`${line}\n`);
  await explainFirst(reprosOf(kinds.open(), shrunk), args, terminal);
  if (failing.length > 0) terminal.out(`failing without any fault, as shown above: ${failing.join(", ")}\n`);
  const go = terminal.command(`campaign ${shellPath(scenario)} --seeds 200`);
  const { routes = [], objections = [] } = stored?.report.scenarios[0]?.account ?? {};
  const untested = routes.filter((each) => each.status === "untested" && !isJob(each) && !each.route.startsWith(PORT));
  const code = worstExit([exitCode, ofEpisodes, failing.length === 0 ? EXIT.held : EXIT.failed]);
  if (isSilent && code === EXIT.unknown)
    terminal.out(
      "\nnext: no program opened a port. Name the file that listens (try FILE), or set its variables (--env).\n",
    );
  else if (objections.length > 0 && untested.length > 0) {
    const source = record
      ? `record the project's tests (${record})`
      : "put working requests in an .http, HAR or Postman file";
    terminal.out(`\nnext: to reach the untested routes, ${source}, and run try again.\n`);
    terminal.out(`To write a flow yourself, start with ${terminal.command(`flows ${shellPath(scenario)}`)}\n`);
    terminal.out(`Or accept them in ${scenario}, then run\n  ${go}\n`);
  } else if (code === EXIT.unknown)
    terminal.out(
      `\nnext: resolve each line that begins with "unknown", and run try again, or after editing ${scenario} run\n  ${go}\n`,
    );
  else terminal.out(`\nnext: add your own invariants to ${scenario}, then run\n  ${go}\n`);
  return code;
}

/**
 * Returns a reporter that shows progress and a short summary instead of the campaign's tables, because the explanation
 * of the failure follows.
 */
function briefReporter(terminal: Terminal, kinds: FailureKinds, isAbandoned: () => boolean): Reporter {
  const progress = progressReporter(terminal);
  return {
    onEvent: (event) => {
      if (event.type === "run") kinds.add(event.line);
      progress.onEvent(event);
    },
    onEnd: (report) => {
      progress.onEnd(report);
      if (isAbandoned()) return;
      const { runs, failed, unknown } = report.totals;
      const found = failed === 0 ? "none failed" : `${failed} failed`;
      const lines = [
        `${report.interrupted === true ? "interrupted after " : ""}${counted(runs, "run")}: ${found}${unknown === 0 ? "" : `, ${unknown} unknown`}`,
        ...(report.controlFindings ?? []).map(controlText),
        ...report.scenarios.flatMap(restartLines),
        ...report.scenarios.flatMap(({ account }) => accountLines(account)),
        ...(report.vacuous === undefined ? untestedLines(report.scenarios) : []),
        ...report.scenarios.flatMap(({ unknowns }) => unknowns.map(({ reason }) => `unknown: ${reason}`)),
        ...(report.vacuous ?? []).map((reason) => `unknown: ${reason}`),
      ];
      for (const line of lines) terminal.out(`${line}\n`);
    },
  };
}

type Repro = Pick<ShrunkFailure, "file" | "kind">;

/**
 * Returns one repro for each kind of failure: lost writes first, then the shrunk repros. A failure that was not shrunk
 * within the budget keeps its original repro.
 */
function reprosOf(kinds: readonly FailureKind[], shrunk: readonly ShrunkFailure[]): readonly Repro[] {
  const left = kinds.filter(({ kind }) => !shrunk.some((each) => each.kind === kind));
  const all = [...shrunk, ...left.map((each) => ({ ...each, file: each.first.repro! }))]; // the first run of a kind of failure always has a repro
  return all.toSorted((x, y) => Number(isFailureOf(y, DURABLE)) - Number(isFailureOf(x, DURABLE)));
}

async function explainFirst(repros: readonly Repro[], args: TryArguments, terminal: Terminal): Promise<void> {
  const [first, ...others] = repros;
  if (first === undefined) return;
  const target = path.relative(process.cwd(), first.file);
  terminal.err("explaining the first failure …\n");
  terminal.out("\n");
  await explainCommand({ target, workers: args.workers, json: false, color: args.color });
  terminal.out(`replay: ${terminal.command(`replay ${shellPath(target)}`)}\n`);
  terminal.out(`view:   ${terminal.command(`show ${shellPath(target)}`)}\n`);
  for (const { file, kind } of others) {
    const command = terminal.command(`explain ${shellPath(path.relative(process.cwd(), file))}`);
    terminal.out(`\nanother failure: ${kind}\n  ${command}\n`);
  }
}
