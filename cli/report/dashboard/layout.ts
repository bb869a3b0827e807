/**
 * Lays out the dashboard as lines of text for a given size: the tree of campaigns, and the details of the selected
 * item. It needs no terminal.
 */
import { printable } from "../../../runtime/text/printable.ts";
import { compact, counted, grouped } from "../style.ts";
import type { CampaignRow, FailureRow } from "./board.ts";

/** An item in the dashboard's tree: a campaign (`scenario` is null) or one of its scenarios. */
export type Item = { readonly id: string; readonly campaign: CampaignRow; readonly scenario: string | null };

export type Line = {
  readonly text: string;
  readonly color?: "red" | "green" | "yellow";
  readonly isSelected?: boolean;
};

/** Returns the items of the dashboard's tree: every campaign, with the scenarios of the selected campaign below it. */
export function itemsOf(campaigns: readonly CampaignRow[], selected: string | null): Item[] {
  const open = campaigns.find(({ folder }) => selected?.startsWith(`${folder}\n`) === true) ?? campaigns[0];
  return campaigns.flatMap((campaign) => {
    const head = { id: `${campaign.folder}\n`, campaign, scenario: null };
    const below = campaign === open ? campaign.scenarios : [];
    return [head, ...below.map(({ name }) => ({ id: `${campaign.folder}\n${name}`, campaign, scenario: name }))];
  });
}

export function treeLines(items: readonly Item[], selected: Item | undefined, width: number): Line[] {
  return items.map((item) => {
    const rows = rowsOf(item);
    const sum = (pick: "runs" | "failed" | "unknown"): number => rows.reduce((all, row) => all + row[pick], 0);
    const failed = sum("failed");
    const unknown = sum("unknown");
    const count = failed > 0 ? `${grouped(failed)}/${compact(sum("runs"))}` : compact(sum("runs"));
    const name = item.scenario === null ? item.campaign.name : `  ${item.scenario}`;
    const room = width - count.length - 1;
    const color = failed > 0 ? ({ color: "red" } as const) : unknown > 0 ? ({ color: "yellow" } as const) : {};
    return { text: `${fitted(name, room).padEnd(room)} ${count}`, isSelected: item === selected, ...color };
  });
}

/** Returns the header of the details pane: the campaign's state with its run counts, and three charts over its runs. */
export function headLines({ campaign, scenario }: Item, width: number): Line[] {
  const rows = rowsOf({ campaign, scenario });
  const sum = (pick: "runs" | "failed" | "unknown"): number => rows.reduce((all, row) => all + row[pick], 0);
  const state = campaign.damage === null ? campaign.state : "damaged";
  const { events, failures, fresh } = (scenario === null ? campaign : rows[0]!).series;
  // Leave 24 columns for the chart's label and its maximum value.
  const columns = Math.max(1, width - 24);
  const series = [
    ["events/s", events.draw(columns), compact],
    ["failures", failures.draw(columns), perRun],
    ["novelty", fresh.draw(columns), perRun],
  ] as const;
  return [
    {
      text: fitted(
        `${state}: ${counted(sum("runs"), "run")}, ${sum("failed")} failed, ${sum("unknown")} unknown`,
        width,
      ),
    },
    ...series.map(([name, { bars, max }, shown]) => ({ text: `${name.padEnd(9)}${bars} max ${shown(max)}` })),
  ];
}

export function failureRowsOf({ campaign, scenario }: Item): readonly FailureRow[] {
  return campaign.failureRows.filter(({ first }) => scenario === null || first.scenario === scenario);
}

export function failureRowLines(failureRows: readonly FailureRow[], selected: number, width: number): Line[] {
  const colors = { open: "red", kept: "yellow", fixed: "green" } as const;
  return failureRows.map(({ state, kind, runs }, i) => ({
    text: fitted(`${state.padEnd(6)}${kind} (${counted(runs, "run")})`, width),
    color: colors[state],
    isSelected: i === selected,
  }));
}

/** Returns at most `height` consecutive lines that include the selected line. */
export function windowed(lines: readonly Line[], height: number): readonly Line[] {
  const at = Math.max(
    0,
    lines.findIndex(({ isSelected }) => isSelected === true),
  );
  const start = Math.max(0, Math.min(at - Math.floor(height / 2), lines.length - height));
  return lines.slice(start, start + height);
}

function rowsOf({ campaign, scenario }: Pick<Item, "campaign" | "scenario">): CampaignRow["scenarios"] {
  return campaign.scenarios.filter(({ name }) => scenario === null || name === scenario);
}

function perRun(value: number): string {
  return `${Number(value.toPrecision(2))}/run`;
}

/**
 * Truncates text to `width`, and removes control characters, because failure descriptions can contain text from the
 * code under test.
 */
function fitted(raw: string, width: number): string {
  const text = printable(raw.replace(/\p{Cc}/gu, " "));
  return text.length > width ? `${text.slice(0, Math.max(0, width - 1))}…` : text;
}
