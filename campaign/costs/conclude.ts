/** The last step of a campaign or a merge: compare its costs with a baseline, and write its own baseline. */
import { EXIT, exitOfVerdict, worstExit } from "../../runtime/errors.ts";
import { counted } from "../../runtime/numbers.ts";
import { type Store, withStoreError, writeWhole } from "../store/store.ts";
import { CAMPAIGN_FILES } from "../store/store-files.ts";
import type { StoredFlags } from "../store/stored-campaign.ts";
import type { Baseline } from "../summary/baseline.ts";
import type { CampaignReport } from "../summary/campaign-report.ts";
import { type BaselineFile, formatBaselineFile, INPUT_FLAGS } from "./baseline-file.ts";
import { type CostRow, compareCosts, RATIO_MIN, SEEDS_MIN } from "./compare.ts";
import { type Paired, type Pairing, pairUp } from "./pairs.ts";

/** The comparison of costs with a baseline (docs/campaigns/costs.md). */
export type CostReport = {
  /** The path of the baseline. */
  readonly baseline: string;
  /** With --cost-limit. */
  readonly limit?: number;
  /** `seeds` were compared: none if too few were comparable. `omission` says why some or all were not. */
  readonly scenarios: readonly { readonly name: string; readonly seeds: number; readonly omission?: string }[];
  /** The largest changes come first. */
  readonly rows: readonly CostRow[];
};

export type CostRequest = {
  readonly baseline?: Baseline | undefined;
  readonly limit?: number | undefined;
  /** A file that gets a copy of the campaign's own baseline. */
  readonly saveTo?: string | undefined;
};

type Ended = { readonly report: CampaignReport; readonly exitCode: number };
type Context = Pairing & CostRequest & { readonly store: Store; readonly flags: StoredFlags };

export function isOverLimit({ change, ratio }: CostRow, limit: number | undefined): boolean {
  return limit !== undefined && change === "more" && ratio > limit;
}

export async function concludeCosts(ended: Ended, context: Context): Promise<Ended> {
  const { store, baseline, limit, saveTo } = context;
  const text = formatBaselineFile(ended.report, { ...context, profiles: store.profiles });
  store.writeFile(CAMPAIGN_FILES.baseline, text);
  if (ended.report.interrupted === true) return ended;
  if (saveTo !== undefined) withStoreError(saveTo, () => writeWhole(saveTo, text));
  if (baseline === undefined) return ended;
  const costs = await compare(ended.report, baseline, context);
  const open = limit === undefined ? [] : costs.scenarios.filter(({ seeds }) => seeds === 0);
  const isOver = costs.rows.some((row) => isOverLimit(row, limit));
  const earlier = ended.report.verdict;
  const verdict = isOver ? "failed" : open.length > 0 && earlier === "held" ? "unknown" : earlier;
  const reason = `--cost-limit could not be checked for ${open.map(({ name }) => name).join(", ")}`;
  const vacuous = open.length > 0 && { vacuous: [...(ended.report.vacuous ?? []), reason] };
  const codes = [ended.exitCode, exitOfVerdict(verdict), ...(context.signal?.aborted ? [EXIT.interrupted] : [])];
  return { report: { ...ended.report, verdict, ...vacuous, costs }, exitCode: worstExit(codes) };
}

async function compare(report: CampaignReport, { folder, file }: Baseline, context: Context): Promise<CostReport> {
  const { limit, selected } = context;
  const saved = file?.scenarios.filter(({ seeds }) => seeds.length >= SEEDS_MIN) ?? [];
  const found = await pairUp(saved, report.stopped === "failures" ? { ...context, budgetMs: 0 } : context);
  const scenarios = selected.map(({ ref: { name } }) => {
    const paired = found.get(name);
    const total = file?.scenarios.find((each) => each.name === name)?.seeds.length ?? 0;
    if (file === undefined) return { name, seeds: 0, omission: `the baseline has no ${CAMPAIGN_FILES.baseline}` };
    if (paired === undefined)
      return { name, seeds: 0, omission: `the baseline has ${counted(total, "seed")}, and needs ${SEEDS_MIN}` };
    const { pairs, failed, otherInputs } = paired;
    if (pairs.length === total) return { name, seeds: total };
    // The seeds that are left would not stand for the test.
    const isEnough = pairs.length >= SEEDS_MIN && 2 * (failed.length + otherInputs) <= total;
    const omission = omissionOf(paired, total, () => differenceOf(file, report, context.flags));
    return { name, seeds: isEnough ? pairs.length : 0, omission };
  });
  const compared = scenarios.flatMap(({ name, seeds }) => (seeds > 0 ? [[name, found.get(name)!.pairs] as const] : []));
  const rows = compareCosts(new Map(compared), Math.min(RATIO_MIN, limit ?? RATIO_MIN));
  return { baseline: folder, ...(limit !== undefined && { limit }), scenarios, rows };
}

function omissionOf({ pairs, failed, otherInputs }: Paired, total: number, difference: () => string): string {
  const late = total - pairs.length - failed.length - otherInputs;
  const share = (count: number): string => `${count} of ${total} seeds`;
  return [
    ...(otherInputs > 0 ? [`${share(otherInputs)} have other inputs, because ${difference()}`] : []),
    ...(failed.length > 0 ? [`${share(failed.length)} no longer pass, such as ${JSON.stringify(failed[0])}`] : []),
    ...(late > 0 ? [`the campaign ended before ${share(late)} ran`] : []),
  ].join(", and ");
}

/** Another version or flag matters only if it has changed the inputs. */
function differenceOf(file: BaselineFile, { version }: CampaignReport, flags: StoredFlags): string {
  const others = INPUT_FLAGS.filter((name) => JSON.stringify(flags[name]) !== JSON.stringify(file.flags[name]));
  if (others.length > 0) return `the baseline had another ${others.map((name) => `--${name}`).join(" and ")}`;
  return version === file.version
    ? "the test's definition has changed"
    : `the baseline is from Seedbed ${file.version}`;
}
