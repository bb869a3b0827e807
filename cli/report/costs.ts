/** The costs of a run, and their comparison with a baseline, in words. */
import { costNamed } from "../../run/costs/kinds.ts";
import type { Counts } from "../../run/result.ts";
import { counted, grouped, table } from "./style.ts";
import { type CostReport, type CostRow, isOverLimit } from "../../campaign/costs/cost-report.ts";

type Report = { readonly costs?: CostReport | undefined };

const CHANGES_MAX = 3;

/** At most three lines: what rose, what fell, and what was not compared. */
export function costLines({ costs }: Report): string[] {
  if (costs === undefined) return [];
  const { baseline, limit, scenarios, rows } = costs;
  const seeds = scenarios.reduce((sum, each) => sum + each.seeds, 0);
  const risen = ["more", "new"].flatMap((wanted) => rows.filter(({ change }) => change === wanted));
  const fallen = rows.filter(({ change }) => change === "less");
  const changes = [risen, fallen].filter(({ length }) => length > 0).map((some) => changesText(some, limit));
  const [first = `no change in ${counted(rows.length, "cost")}`, ...others] = changes;
  const compared = seeds === 0 ? [] : [`${first} (${counted(seeds, "seed")})`, ...others];
  const omissions = scenarios.flatMap(({ name, seeds, omission }) =>
    omission === undefined ? [] : `${name} was ${seeds === 0 ? "not" : "partly"} compared: ${omission}`,
  );
  const texts = omissions.length === 0 ? compared : [...compared, listed(omissions.slice(0, 1), omissions)];
  return texts.map((text) => `costs against ${baseline}: ${text.replace(/\s+/g, " ")}`);
}

/** Why the limit has failed the campaign; null if it has not. */
export function limitText({ costs }: Report): string | null {
  const over = costs?.rows.filter((row) => isOverLimit(row, costs.limit)) ?? [];
  return over.length === 0 ? null : `${counted(over.length, "cost")} rose above the limit of ${costs?.limit}`;
}

/** A change comes later if a larger one has the same kind or subject, because that often has the same cause. */
function changesText(rows: readonly CostRow[], limit: number | undefined): string {
  const groupsOf = ({ scenario, cost }: CostRow): string[] =>
    [costNamed(cost)?.kind.replace(/.*(ian|ean)Us$/, ""), costNamed(cost)?.subject || cost].map(
      (it) => `${scenario} ${it}`,
    );
  const isFirst = (row: CostRow): boolean =>
    row === rows.find((other) => groupsOf(other).some((group) => groupsOf(row).includes(group)));
  const rankOf = (row: CostRow): number => Number(isFirst(row)) + 2 * Number(isOverLimit(row, limit));
  const shown = rows.toSorted((x, y) => rankOf(y) - rankOf(x)).slice(0, CHANGES_MAX);
  const texts = shown.map((row, i) => {
    const subject = row.scenario === shown[i - 1]?.scenario ? "" : `${row.scenario} has `;
    const amount = row.change === "new" ? "new" : `${ratioText(row.ratio)} times the`;
    return `${subject}${amount} ${costText(row.cost)} (seed ${row.seed})`;
  });
  return listed(texts, rows);
}

const listed = (shown: readonly string[], { length }: readonly unknown[]): string =>
  [...shown, ...(length > shown.length ? [`and ${length - shown.length} more`] : [])].join(", ");

const HEADS = ["scenario", "cost", "before", "after", "ratio", "seeds", "change"];

/** The first row has the headings. */
export function costTable({ rows, limit }: CostReport): { cells: string[]; ratio: number; change: string }[] {
  const body = rows.map((row) => {
    const { scenario, cost, before, after, ratio, seeds, seed, change = "" } = row;
    const name = `${costText(cost)}${costNamed(cost)?.isPerOperation ? " per operation" : ""}`;
    const remark = change && `${isOverLimit(row, limit) ? "above the limit" : change}: seed ${seed}`;
    const values = [valueText(cost, before), valueText(cost, after), ratioText(ratio)];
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
