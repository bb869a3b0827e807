/** The last step of a campaign or a merge: applies `--cost-limit`, and writes the campaign's own baseline file. */
import * as fs from "node:fs";
import { exitOfVerdict, UsageError, worstExit } from "../../runtime/command/errors.ts";
import { type Store, withStoreError, writeWhole } from "../store/store.ts";
import { CAMPAIGN_FILES } from "../store/store-files.ts";
import type { StoredFlags } from "../store/stored-campaign.ts";
import type { CampaignReport } from "../summary/campaign-report.ts";
import { type BaselineFile, baselineFileOf, formatBaselineFile, readBaselineFile } from "./baseline-file.ts";
import { SEEDS_MIN } from "./compare.ts";
import type { Comparison } from "./comparison.ts";
import { type CostReport, rowsOverLimit } from "./cost-report.ts";
import type { Samples } from "./samples.ts";
import { isGuided } from "../search/strategy.ts";

export type CostRequest = Pick<Comparison, "baseline" | "limit"> & {
  /** The file in which to save this campaign's costs as a baseline (`--save-baseline`). */
  readonly saveTo?: string | undefined;
};

type Ended = { readonly report: CampaignReport; readonly exitCode: number };
type Context = CostRequest & {
  readonly store: Store;
  readonly flags: StoredFlags;
  readonly samples: Samples;
  readonly onNotice: (message: string) => void;
};

export function concludeCosts(ended: Ended, costs: CostReport | undefined, context: Context): Ended {
  const { store, saveTo, onNotice } = context;
  const own = baselineFileOf(ended.report, { ...context, profiles: store.profiles });
  store.writeFile(CAMPAIGN_FILES.baseline, formatBaselineFile(own));
  if (ended.report.interrupted === true) return withoutComparison(ended, context);
  const isOver = rowsOverLimit(costs).length > 0;
  const unsettled =
    isOver || costs?.limit === undefined ? [] : (costs.outliers ?? []).filter(({ status }) => status === "open");
  const uncompared = costs?.limit === undefined ? [] : costs.scenarios.filter(({ seeds }) => seeds === 0);
  const open = new Set([...uncompared.map(({ name }) => name), ...unsettled.map(({ scenario }) => scenario)]);
  const undone: string[] = [];
  if (saveTo !== undefined) {
    if (isOver || unsettled.length > 0)
      onNotice(
        "--save-baseline wrote nothing, because a cost is above the limit. To accept that, remove --cost-limit.",
      );
    else if (own.scenarios.some(({ seeds }) => seeds.length >= SEEDS_MIN)) save(own, saveTo, open, onNotice);
    else if (isGuided(context.flags.strategy))
      undone.push("--save-baseline wrote nothing, because guided runs are not seeds. Remove --strategy.");
    else undone.push(`--save-baseline wrote nothing, because it needs ${SEEDS_MIN} seeds that pass`);
  }
  if (open.size > 0) undone.push(`--cost-limit could not be checked for ${[...open].join(", ")}`);
  if (costs === undefined && undone.length === 0) return ended;
  const earlier = ended.report.verdict;
  const verdict = isOver ? "failed" : undone.length > 0 && earlier === "held" ? "unknown" : earlier;
  const vacuous = undone.length > 0 && { vacuous: [...(ended.report.vacuous ?? []), ...undone] };
  const exitCode = worstExit([ended.exitCode, exitOfVerdict(verdict)]);
  return { report: { ...ended.report, verdict, ...vacuous, ...(costs && { costs }) }, exitCode };
}

/**
 * Concludes an interrupted campaign, which neither compares nor saves costs. It is unknown if a limit had to be checked.
 */
function withoutComparison(ended: Ended, { baseline, limit, saveTo, onNotice }: Context): Ended {
  const because = "because the campaign was interrupted";
  if (saveTo !== undefined) onNotice(`--save-baseline wrote nothing, ${because}.`);
  if (limit === undefined) {
    if (baseline !== undefined) onNotice(`--baseline compared no costs, ${because}.`);
    return ended;
  }
  const { report } = ended;
  const vacuous = [...(report.vacuous ?? []), `--cost-limit could not be checked, ${because}`];
  return { ...ended, report: { ...report, verdict: report.verdict === "held" ? "unknown" : report.verdict, vacuous } };
}

/**
 * Merges the campaign's costs into a baseline file. A scenario keeps its earlier costs if this campaign has too few
 * seeds for it, or if it is in `unchecked` because its cost limit could not be checked.
 */
function save(own: BaselineFile, file: string, unchecked: ReadonlySet<string>, onNotice: Context["onNotice"]): void {
  const earlier = readToReplace(file, onNotice);
  const sources = new Map(earlier?.scenarios.map(({ name }) => [name, earlier]));
  for (const { name, seeds } of own.scenarios)
    if ((seeds.length >= SEEDS_MIN && !unchecked.has(name)) || !sources.has(name)) sources.set(name, own);
  const kept = [...sources.keys()].filter((name) => sources.get(name) !== own);
  const remedy = kept.some((name) => unchecked.has(name)) ? " To replace them unchecked, remove --cost-limit." : "";
  if (kept.length > 0) onNotice(`${file} keeps its earlier costs of ${kept.join(", ")}.${remedy}`);
  if (kept.length === sources.size) return;
  const scenarios = [...sources].flatMap(([name, source]) => {
    const origin = source === own ? {} : { version: source.version, flags: source.flags };
    return source.scenarios.flatMap((each) => (each.name === name ? { ...origin, ...each } : []));
  });
  const failureKinds = [...sources].flatMap(([name, source]) =>
    source.failureKinds.filter((each) => each.scenario === name),
  );
  withStoreError(file, () => writeWhole(file, formatBaselineFile({ ...own, failureKinds, scenarios })));
  onNotice(`--save-baseline wrote ${file}.`);
}

/**
 * Reads the baseline file that is about to be replaced. A damaged file, such as one with a merge conflict, is backed up
 * and not an error, because it may be the very reason for saving a new baseline.
 */
function readToReplace(file: string, onNotice: Context["onNotice"]): BaselineFile | undefined {
  if (!fs.statSync(file, { throwIfNoEntry: false })?.size) return undefined;
  try {
    return readBaselineFile(file);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    withStoreError(file, () => fs.copyFileSync(file, `${file}.bak`));
    onNotice(`${file} could not be read as a baseline. Its earlier content is in ${file}.bak.`);
    return undefined;
  }
}
