/** Selects the runs for `--last-failed`. */
import { UsageError } from "../../runtime/command/errors.ts";
import type { Cataloged } from "../catalog.ts";
import { type ChosenRuns, demand, inputOf, narrowed, type RunChoice, select, withTiming } from "./choose.ts";
import { corpusRuns } from "../corpus/corpus.ts";
import { compareFlags, lastFailed } from "./last-failed.ts";
import { directedRuns } from "./directed-runs.ts";
import { readRepro } from "../failures/repro.ts";
import { type RunLine, shownRun } from "../store/run-line.ts";
import { type FreshRun, isFromCorpus, listedRuns, type PlannedRun, type RunPlan, seedRun } from "./run-plan.ts";
import { type CampaignConfig, StoredCampaign } from "../store/stored-campaign.ts";
import { isSeed, originOf } from "./run-name.ts";

type Notice = (message: string) => void;

/**
 * Returns the runs that failed in the latest campaign. If `choice` names scenarios, only their failures are included.
 */
export async function chooseLastFailed(choice: RunChoice, notice: Notice): Promise<ChosenRuns> {
  const { campaign, failed, folder } = lastFailed(notice);
  const isOwn = choice.scenarios.length > 0;
  const all = await (isOwn ? select(choice) : selectOfLast(folder, campaign, choice));
  const selected = narrowed(choice.kinds === null ? all : await withTiming(all), choice.kinds, notice);
  compareFlags(choice, campaign, failed, notice);
  const input = inputOf(choice);
  const entries = corpusRuns(selected);
  const special = listedRuns([...directedRuns(selected, campaign.base ?? ""), ...entries]);
  const again = new Set(failed.map((line) => special.indexOf(line)));
  const runs = [...special].filter((_run, index) => again.has(index));
  for (const line of failed) {
    const entry = selected.find(({ scenario }) => scenario.name === line.scenario);
    if (entry === undefined || special.indexOf(line) >= 0 || line.isCorpus) continue;
    if (!isSeed(line) && line.repro !== null) {
      const origin = originOf(line) as FreshRun["origin"]; // results from the corpus were skipped above
      runs.push({ entry, name: line.seed, input: readRepro(line.repro).input, origin });
      continue;
    }
    const wanted = input(entry, line.seed);
    demand(entry, wanted, choice.plan?.file);
    runs.push(seedRun({ entry, input: wanted }));
  }
  const hasRuns = ({ entry }: PlannedRun): boolean => runs.some((run) => run.entry === entry);
  const known = entries.filter((run) => run.kept.kept?.known !== undefined && hasRuns(run) && !runs.includes(run));
  const listed = [...known, ...runs];
  const plan = listedRuns(listed);
  noticeLeftOut(failed, plan, isOwn || choice.grep !== undefined ? selected : null, notice);
  const used = selected.filter(({ scenario }) => plan.counts.has(scenario.name));
  const { scenarios, all: wasAll } = campaign.flags;
  const inherited = isOwn ? {} : { inherited: { scenarios, all: choice.isAll || wasAll } };
  const corpus = listed.filter(isFromCorpus);
  const skipped = entries.length - corpus.length;
  const leftOut = skipped === 0 ? {} : { corpus: { entries: skipped, by: "--last-failed" } };
  return {
    selected: used,
    runs: plan,
    base: null,
    text: "that failed last",
    isExact: true,
    corpus,
    leftOut,
    ...inherited,
  };
}

/**
 * Selects the scenarios that the latest campaign was given. Throws a UsageError that names campaign.json if they no
 * longer exist, or if that file was edited.
 */
async function selectOfLast(folder: string, { flags }: CampaignConfig, choice: RunChoice): Promise<Cataloged[]> {
  const before = flags["scenarios"];
  const grep = choice.grep ?? (flags["grep"] as string | undefined);
  try {
    return await select({
      scenarios: Array.isArray(before) ? before.map(String) : [],
      isAll: choice.isAll || flags["all"] === true,
      ...(grep === undefined ? {} : { grep }),
    });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      `${new StoredCampaign(folder).path("config")}: flags: ${error.message} Name the scenarios together with --last-failed.`,
    );
  }
}

/**
 * Reports the earlier failures that will not run again. If the user selected scenarios (`chosen`), it reports only
 * theirs.
 */
function noticeLeftOut(
  failed: readonly RunLine[],
  again: RunPlan,
  chosen: readonly Cataloged[] | null,
  notice: Notice,
): void {
  for (const line of failed) {
    if (again.indexOf(line) >= 0) continue;
    const isKnown = chosen?.some(({ scenario }) => scenario.name === line.scenario) ?? true;
    if (!isKnown) continue;
    const why = line.isCorpus ? "it is no longer in the corpus" : "its scenario is not among those of this campaign";
    notice(`--last-failed: ${shownRun(line)}, is skipped: ${why}.`);
  }
}
