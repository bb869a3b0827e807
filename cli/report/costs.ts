/**
 * Formats the costs of a run (such as messages, syncs and latency), and a campaign's comparison of costs with a
 * baseline.
 */
import { costNamed } from "../../run/costs/kinds.ts";
import type { Counts } from "../../run/result.ts";
import { counted, grouped, table } from "./style.ts";
import {
  type CostReport,
  type CostRow,
  isOverLimit,
  type Outlier,
  rowsOverLimit,
} from "../../campaign/costs/cost-report.ts";

type Report = { readonly costs?: CostReport | undefined };

const CHANGES_MAX = 3;

const STATUS_TEXTS: { readonly [Status in Outlier["status"]]: string } = {
  confirmed: "reruns with other timing confirm it",
  open: "it was not settled by reruns",
  unconfirmed: "most reruns with other timing do not show it",
  noise: "this cost varies widely between runs",
};

/**
 * Returns the summary lines that compare costs with the baseline: which costs rose or fell, which rose only for single
 * seeds, and what was not compared.
 */
export function costLines({ costs }: Report): string[] {
  if (costs === undefined) return [];
  const { baseline, limit, scenarios, rows, outliers = [], notes = [] } = costs;
  const seeds = scenarios.reduce((sum, each) => sum + each.seeds, 0);
  const risen = ["more", "new"].flatMap((wanted) => rows.filter(({ change }) => change === wanted));
  const fallen = rows.filter(({ change }) => change === "less");
  const changes = [risen, fallen].filter(({ length }) => length > 0).map((some) => changesText(some, limit));
  // For rises in single seeds, print one line for each scenario with a confirmed rise. A rise that may be chance is
  // printed only if none is confirmed.
  const confirmed = outliers.filter(
    (each) => each === outliers.find((it) => it.change && it.scenario === each.scenario),
  );
  const doubtful = risen.length === 0 || outliers[0]?.status === "open" ? outliers.slice(0, 1) : [];
  const single = (confirmed.length > 0 ? confirmed : doubtful).map(outlierText);
  const [first = `no change in ${counted(rows.length, "cost")}`, ...others] = [...changes, ...single];
  const compared = seeds === 0 ? [] : [`${first} (${counted(seeds, "seed")})`, ...others];
  const omissions = scenarios.flatMap(({ name, seeds, omission }) =>
    omission === undefined ? [] : `${name} was ${seeds === 0 ? "not" : "partly"} compared: ${omission}`,
  );
  const texts = omissions.length === 0 ? compared : [...compared, listed(omissions.slice(0, 1), omissions)];
  return [...texts, ...notes].map((text) => `costs against ${baseline}: ${text.replace(/\s+/g, " ")}`);
}

function outlierText({ scenario, cost, seed, ratio, before, status }: Outlier): string {
  const rise = `seed ${seed} of ${scenario} has ${before === 0 ? "far more" : `${ratioText(ratio)} times the`} ${costText(cost)}`;
  return status === "confirmed"
    ? `${rise}, and ${STATUS_TEXTS[status]}`
    : `${rise}, which may be chance: ${STATUS_TEXTS[status]}`;
}

/** Says how many costs exceeded `--cost-limit`, which fails the campaign. Returns null if none did. */
export function limitText({ costs }: Report): string | null {
  const over = rowsOverLimit(costs);
  return over.length === 0 ? null : `${counted(over.length, "cost")} rose above the limit of ${costs?.limit}`;
}

/**
 * Lists the largest cost change of each scenario, and further changes if there is room. A change ranks lower if a
 * larger one has the same kind or subject, because the two often have the same cause.
 */
function changesText(rows: readonly CostRow[], limit: number | undefined): string {
  const groupsOf = ({ scenario, cost }: CostRow): string[] =>
    [costNamed(cost)?.kind.replace(/.*(ian|ean)Us$/, ""), costNamed(cost)?.subject || cost].map(
      (it) => `${scenario} ${it}`,
    );
  const isFirst = (row: CostRow): boolean =>
    row === rows.find((other) => groupsOf(other).some((group) => groupsOf(row).includes(group)));
  const rankOf = (row: CostRow): number => Number(isFirst(row)) + 2 * Number(isOverLimit(row, limit));
  const ranked = rows.toSorted((x, y) => rankOf(y) - rankOf(x));
  const largest = ranked.filter((row) => row === ranked.find(({ scenario }) => scenario === row.scenario));
  const chosen = [...new Set([...largest, ...ranked])].slice(0, Math.max(CHANGES_MAX, largest.length));
  const shown = largest.flatMap(({ scenario }) => chosen.filter((row) => row.scenario === scenario));
  const texts = shown.map((row, i) => {
    const subject = row.scenario === shown[i - 1]?.scenario ? "" : `${row.scenario} has `;
    const amount = row.change === "new" ? "new" : `${ratioText(row.ratio)} times the`;
    return `${subject}${amount} ${costText(row.cost)} (${row.isExempt ? "exempt, " : ""}seed ${row.seed})`;
  });
  return listed(texts, rows);
}

const listed = (shown: readonly string[], { length }: readonly unknown[]): string =>
  [...shown, ...(length > shown.length ? [`and ${length - shown.length} more`] : [])].join(", ");

const HEADS = ["scenario", "cost", "before", "after", "ratio", "seeds", "change"];

/** Returns the table that compares costs with the baseline, changed costs first. The first row has the headings. */
export function costTable({
  rows,
  outliers = [],
  limit,
}: CostReport): { cells: string[]; ratio: number; change: string }[] {
  const all: readonly (CostRow & Partial<Outlier>)[] = [...rows, ...outliers];
  const changedFirst = [...all.filter(({ change }) => change), ...all.filter(({ change }) => !change)];
  const body = changedFirst.map((row) => {
    const { scenario, cost, ratio, seeds, seed, status, change = "" } = row;
    const { before, after } = row.geometric ?? row;
    const name = `${costText(cost)}${costNamed(cost)?.isPerOperation ? " per operation" : ""}`;
    const word = isOverLimit(row, limit) ? "above the limit" : change || status;
    const remark = word ? `${word}${row.isExempt ? ", exempt" : ""}: seed ${seed}` : "";
    // If either value is zero, show the arithmetic means and no ratio. Such a ratio is finite only because values are
    // raised to a minimum.
    const values =
      row.before === 0 || row.after === 0
        ? [valueText(cost, row.before), valueText(cost, row.after), "-"]
        : [valueText(cost, before), valueText(cost, after), ratioText(ratio)];
    return { cells: [scenario, name, ...values, `${seeds}`, remark], ratio, change };
  });
  return [{ cells: HEADS, ratio: 1, change: "" }, ...body];
}

export function runCostLines(costs: Counts): string[] {
  const rows = Object.entries(costs).map(([name, value]) => [costText(name), valueText(name, value)]);
  return rows.length === 0 ? [] : ["costs:", ...table(rows).map((line) => `  ${line}`)];
}

const costText = (cost: string): string => costNamed(cost)?.text ?? cost;

function valueText(cost: string, value: number): string {
  const isTime = costNamed(cost)?.kind.endsWith("Us") === true;
  const shown = isTime ? value / 1000 : value;
  return `${shown >= 100 ? grouped(shown) : Number(shown.toPrecision(3))}${isTime ? " ms" : ""}`;
}

function ratioText(ratio: number): string {
  return ratio < 0.1 ? ratio.toPrecision(2) : ratio.toFixed(ratio < 2 ? 2 : 1);
}
