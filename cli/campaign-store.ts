/** The folder of a campaign: a new one, or that of a campaign to go on with. */
import { Aggregate } from "../campaign/aggregate.ts";
import { type CampaignReport, conclude } from "../campaign/campaign-report.ts";
import type { ChosenRuns, RunChoice } from "../campaign/choose.ts";
import { configOf, demandKnownLines, demandSameConfig } from "../campaign/resume.ts";
import type { RunLine } from "../campaign/run-line.ts";
import { Store } from "../campaign/store.ts";
import { formatJunit } from "./report/junit.ts";
import { type CampaignArguments, flagsOf, folderOf } from "./campaign-arguments.ts";

export type OpenStore = { readonly store: Store; readonly lines: Iterable<RunLine> };

/** Throws UsageError when the folder holds another campaign. */
export function openStore(
  args: CampaignArguments,
  choice: RunChoice,
  prepared: ChosenRuns,
  notice: (message: string) => void,
): OpenStore {
  if (args.base !== undefined && prepared.base === null) notice("--base has no effect: the seeds are given exactly.");
  const config = configOf(flagsOf(args, choice), prepared);
  if (args.resume === undefined) return { store: Store.create(folderOf(args), config), lines: [] };
  const { resume } = args;
  return Store.resume(resume, notice, (campaign) => {
    demandSameConfig(campaign, config, resume);
    return demandKnownLines(prepared.runs, resume);
  });
}

/** What a campaign leaves at its end, for programs. */
export function writeReport(store: Store, report: CampaignReport): void {
  store.writeFile("junit.xml", formatJunit(report));
  store.writeFile("report.json", `${JSON.stringify(report, null, 2)}\n`);
}

/** Ends a shard that no run fell to: `merge` asks for its folder like for any other. */
export function writeEmptyReport(store: Store, { selected, runs, base, text }: ChosenRuns): void {
  const aggregate = new Aggregate(selected.map(({ scenario }) => scenario.name));
  const idle = { workers: 0, wallMs: 0, residentBytesPeak: 0, hasBug: false, stopReason: null };
  writeReport(store, conclude({ ...idle, base, seedsText: text, plan: runs, aggregate }).report);
  store.close();
}
