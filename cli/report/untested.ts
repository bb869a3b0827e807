/** The lines of a campaign's summary about restarts, and about runs that passed although they tested little. */
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import { neverSentences } from "../../campaign/summary/never.ts";
import { isExpectedInSomeRuns } from "../../run/verdict/tested.ts";
import { remarkLines } from "./remarks.ts";
import { counted, grouped } from "./style.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

const REASONS_MAX = 4;
const GOALS_MAX = 3;
const HOSTS_MAX = 8;

export type Remarked = Pick<
  ScenarioReport,
  "name" | "runs" | "failed" | "gaps" | "untested" | "never" | "events" | "remarks"
> & { readonly notRun?: number };

/**
 * Returns the lines about what was left untested without affecting the verdict, most serious first. Every report format
 * prints these lines.
 */
export function gapRemarks(scenarios: readonly Remarked[], hasAll = false): string[] {
  const little = [
    ...remarksOf(scenarios, hasAll, false).map((text) => `tested little: ${text}`),
    ...untestedLines(scenarios, hasAll),
    ...neverLines(scenarios, "tested little", neverSentences),
  ];
  const goals = goalLines(scenarios, hasAll);
  const isGrave = goals.length > 0 && scenarios.some(({ never }) => never?.guaranteeGaps !== undefined);
  const gaps = isGrave ? [...goals, ...little] : [...little, ...goals];
  return [...scenarios.flatMap(remarkLines), ...noteLines(scenarios, hasAll), ...gaps];
}

/** Returns the notes about calls that threw or never returned, but did not fail any run. */
export function noteLines(scenarios: readonly Remarked[], hasAll: boolean): string[] {
  return remarksOf(scenarios, hasAll, true).map((text) => `note: ${text}`);
}

function remarksOf(scenarios: readonly Remarked[], hasAll: boolean, areNotes: boolean): string[] {
  return scenarios.flatMap(({ name, gaps = [] }) => {
    const texts = gaps.flatMap(({ text, isUnknown, isNote = false }) => (isUnknown || isNote !== areNotes ? [] : text));
    const more = hasAll ? 0 : texts.length - REASONS_MAX;
    return more > 1 ? [...texts.slice(0, REASONS_MAX), `${more} more remarks on ${name}, in report.json`] : texts;
  });
}

/**
 * Returns the "tested little" lines, one for each reason. A reason that is expected in some runs is reported only if
 * most runs have it, or with `hasAll`.
 */
export function untestedLines(scenarios: readonly Remarked[], hasAll = false): string[] {
  const byReason = new Map<string, { runs: number; names: string[] }>();
  for (const { name, untested, runs: all } of scenarios)
    for (const [reason, runs] of Object.entries(untested?.reasons ?? {})) {
      if (isExpectedInSomeRuns(reason) && runs * 2 <= all && !hasAll) continue;
      const example = untested?.examples?.[reason];
      const text = example === undefined ? reason : `${reason} (${runLabel(example)}: ${example.error})`;
      const before = byReason.get(text) ?? { runs: 0, names: [] };
      byReason.set(text, { runs: before.runs + runs, names: [...before.names, name] });
    }
  const lines = [...byReason]
    .sort(([, x], [, y]) => y.runs - x.runs)
    .map(([reason, { runs, names }]) => {
      const of = names.length === 1 ? names[0] : counted(names.length, "scenario");
      return `tested little: in ${counted(runs, "run")}${scenarios.length === 1 ? "" : ` of ${of}`}, ${reason}`;
    });
  const more = lines.length - REASONS_MAX;
  return more > 0 ? [...lines.slice(0, REASONS_MAX), `tested little: ${more} more reasons, in report.json`] : lines;
}

/** Returns the lines about the most important goals that no run reached, or with `hasAll` about all of them. */
function goalLines(scenarios: readonly Remarked[], hasAll: boolean): string[] {
  // A failure ends its run early and may stop the campaign, so what was left untested then says nothing about the
  // scenario.
  const hasFailed = scenarios.some(({ failed }) => failed > 0);
  const lines = neverLines(scenarios, "untested", ({ failed, notRun = 0, never }) =>
    failed > 0 || (hasFailed && notRun > 0) ? [] : (never?.leftOut ?? []),
  );
  const more = hasAll ? 0 : lines.length - GOALS_MAX;
  return more > 1 ? [...lines.slice(0, GOALS_MAX), `untested: ${more} more (see --verbose)`] : lines;
}

/**
 * Returns one line for each situation that never occurred, naming the scenarios in which it did not. The first sentences
 * of all scenarios precede their second ones.
 */
function neverLines(
  scenarios: readonly Remarked[],
  label: string,
  sentencesOf: (scenario: Remarked) => readonly string[],
): string[] {
  const all = scenarios.flatMap((it) => sentencesOf(it).map((sentence, rank) => ({ sentence, rank, name: it.name })));
  return [...new Set(all.toSorted((x, y) => x.rank - y.rank).map(({ sentence }) => sentence))].map((sentence) => {
    const of = all.flatMap((each) => (each.sentence === sentence ? each.name : []));
    const where = of.length > 2 ? counted(of.length, "scenario") : of.join(" and ");
    return `${label}: ${scenarios.length === 1 ? "" : `in ${where}, `}${sentence}`;
  });
}

export function restartLines({ name, restarts = {} }: ScenarioReport): string[] {
  const hosts = Object.entries(restarts).map(([host, count]) => `${host} ${grouped(count)}`);
  if (hosts.length === 0) return [];
  const shown = `${hosts.slice(0, HOSTS_MAX).join(", ")}${hosts.length > HOSTS_MAX ? ", …" : ""}`;
  return [`${name}: restarts after a program exited or crashed: ${shown}`];
}
