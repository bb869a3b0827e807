/** The last step of a campaign or a merge: compare its costs with a baseline, and write its own baseline. */
import { EXIT, exitOfVerdict, worstExit } from "../../runtime/errors.ts";
import type { Cataloged } from "../catalog.ts";
import { type Store, withStoreError, writeWhole } from "../store/store.ts";
import { CAMPAIGN_FILES } from "../store/store-files.ts";
import type { StoredFlags } from "../store/stored-campaign.ts";
import type { Baseline } from "../summary/baseline.ts";
import type { CampaignReport } from "../summary/campaign-report.ts";
import { type BaselineFile, formatBaselineFile, INPUT_FLAGS } from "./baseline-file.ts";
import { compareCosts, SEEDS_MIN } from "./compare.ts";
import { type Pair, type Pairing, pairUp } from "./pairs.ts";
import { type CostReport, isOverLimit } from "./cost-report.ts";

export type CostRequest = {
  readonly baseline?: Baseline | undefined;
  readonly limit?: number | undefined;
  /** A file that gets a copy of the campaign's own baseline. */
  readonly saveTo?: string | undefined;
};

type Ended = { readonly report: CampaignReport; readonly exitCode: number };
type Context = Pairing & CostRequest & { store: Store; flags: StoredFlags; selected: readonly Cataloged[] };

export async function concludeCosts(ended: Ended, context: Context): Promise<Ended> {
  const { store, selected, samples, baseline, limit, saveTo } = context;
  const text = formatBaselineFile(ended.report, { ...context, profiles: store.profiles });
  store.writeFile(CAMPAIGN_FILES.baseline, text);
  if (ended.report.interrupted === true) return ended;
  const undone: string[] = [];
  if (saveTo !== undefined) {
    // A file that cannot be compared must not replace one that can.
    if (selected.some(({ ref }) => samples.of(ref.name).length >= SEEDS_MIN))
      withStoreError(saveTo, () => writeWhole(saveTo, text));
    else undone.push(`--save-baseline wrote nothing, because it needs ${SEEDS_MIN} seeds that pass`);
  }
  const costs = baseline && (await compare(ended.report, baseline, context));
  const open = costs?.scenarios.flatMap(({ name, seeds }) => (seeds === 0 && limit !== undefined ? name : [])) ?? [];
  if (open.length > 0) undone.push(`--cost-limit could not be checked for ${open.join(", ")}`);
  if (costs === undefined && undone.length === 0) return ended;
  const isOver = costs?.rows.some((row) => isOverLimit(row, limit));
  const earlier = ended.report.verdict;
  const verdict = isOver ? "failed" : undone.length > 0 && earlier === "held" ? "unknown" : earlier;
  const vacuous = undone.length > 0 && { vacuous: [...(ended.report.vacuous ?? []), ...undone] };
  const codes = [ended.exitCode, exitOfVerdict(verdict), ...(context.signal?.aborted ? [EXIT.interrupted] : [])];
  return { report: { ...ended.report, verdict, ...vacuous, ...(costs && { costs }) }, exitCode: worstExit(codes) };
}

async function compare(report: CampaignReport, { folder, file }: Baseline, context: Context): Promise<CostReport> {
  const { limit, selected, flags } = context;
  const scenarios: CostReport["scenarios"][number][] = [];
  const compared = new Map<string, Pair[]>();
  for (const { ref } of selected) {
    const { name } = ref;
    const saved = file?.scenarios.find((each) => each.name === name && each.seeds.length >= SEEDS_MIN);
    if (file === undefined || saved === undefined) {
      const lack = file === undefined ? `no ${CAMPAIGN_FILES.baseline}` : `fewer than ${SEEDS_MIN} of its seeds`;
      scenarios.push({ name, seeds: 0, omission: `the baseline has ${lack}` });
      continue;
    }
    const pairs = await pairUp(ref, saved, report.stopped === "failures" ? { ...context, endMs: 0 } : context);
    const open = pairs.filter(({ after }) => after === undefined);
    const seeds = pairs.length - open.length;
    // Otherwise the seeds that are left would not stand for the test.
    if (seeds >= SEEDS_MIN && 2 * open.filter(({ lack }) => lack).length <= pairs.length) compared.set(name, pairs);
    const reasons = { input: differenceOf(file, report, flags), failure: "runs fail", time: "the campaign had ended" };
    const advice = open.some(({ lack }) => lack === "input") ? "; --save-baseline writes a new baseline" : "";
    const why = [...new Set(open.map(({ lack }) => reasons[lack ?? "time"]))].join(" and ") + advice;
    const omission = `${open.length} of ${pairs.length} seeds, such as ${open[0]?.before.seed}, were left out, because ${why}`;
    scenarios.push({ name, seeds: compared.has(name) ? seeds : 0, ...(open.length > 0 && { omission }) });
  }
  return { baseline: folder, ...(limit !== undefined && { limit }), scenarios, rows: compareCosts(compared, limit) };
}

/** Another version or flag matters only if it has changed the inputs. */
function differenceOf(file: BaselineFile, { version }: CampaignReport, flags: StoredFlags): string {
  const others = INPUT_FLAGS.filter((name) => JSON.stringify(flags[name]) !== JSON.stringify(file.flags[name]));
  if (others.length > 0) return `the baseline had another ${others.map((name) => `--${name}`).join(" and ")}`;
  return version === file.version
    ? "the test's definition has changed"
    : `the baseline is from Seedbed ${file.version}`;
}
