/**
 * Formats the summary at the end of a campaign: a block for each kind of failure, what was tested and checked, what was
 * not, and the verdict. A passing summary has at most ten lines, plus one for each further scenario (see
 * tests/output).
 */
import type { ChalkInstance } from "chalk";
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { controlText } from "../../campaign/failures/control-findings.ts";
import type { CampaignFinding } from "../../campaign/summary/episodes.ts";
import type { MissCode } from "../../nemesis/index.ts";
import { isServerKind } from "../../nemesis/kinds/servers.ts";
import { limitWarnings } from "../../run/production-limits.ts";
import { accountLines } from "./account.ts";
import { changedLines, codeCoverageLines } from "./code-coverage.ts";
import { corpusLine, decayLines, entryConcerns } from "./corpus.ts";
import { placeIn } from "../../checkers/design-rule.ts";
import { costLines } from "./costs.ts";
import { episodeLines, isRealTime } from "./episodes.ts";
import { baselineLines, remarksOf, shareText } from "./kinds.ts";
import { notRunLines, skippedLines } from "./not-run.ts";
import { remarkLines } from "./remarks.ts";
import { faultCounts, MISS_REASONS, statisticsLines } from "./statistics.ts";
import { counted, grouped } from "./style.ts";
import { unknownLines } from "./unknowns.ts";
import { gapRemarks, noteLines } from "./untested.ts";
import { verdictLines } from "./verdict.ts";
import { SCRIPT_PROPERTY } from "../../run/script/records.ts";
import { uncalledLine } from "./uncalled.ts";
import { ACTION_ROW } from "../../run/workload-names.ts";

export type SummaryOptions = {
  readonly isVerbose: boolean;
  /** Turns a subcommand into the full command that the user should type, such as "list" into "npx seedbed list". */
  readonly command: (words: string) => string;
  readonly replayCommand: (repro: string | null, scenario: string, seed: string) => string;
  readonly isUnconfirmed?: boolean | undefined;
  /** The formatted lines that describe each kind of failure (see failure-blocks.ts). */
  readonly blocks?: readonly string[];
  /** The properties that held in at least one run. */
  readonly checked?: readonly string[];
  /** True if the user supplied the fault plan. The summary then says why a planned fault was not injected. */
  readonly isPlanGiven?: boolean;
  /** Lines that say where the results are stored, if the user needs to know. */
  readonly places?: readonly string[];
};

const WIDTH_MAX = 100;
const IDLE_SCENARIOS_MAX = 3;

export function formatSummary(report: CampaignReport, style: ChalkInstance, options: SummaryOptions): string[] {
  const { isVerbose, replayCommand, blocks = [], places = [] } = options;
  // Leave out scenarios without a run. An interrupted campaign reports those separately as not run.
  const scenarios = report.scenarios.filter(({ runs, corpusRuns }) => runs + corpusRuns > 0);
  const lines = isVerbose ? [...statisticsLines(report, scenarios, style), ""] : [];
  if (blocks.length > 0) lines.push("", ...blocks);
  lines.push(...(report.controlFindings ?? []).map((each) => style.yellow(controlText(each))));
  for (const { name, episodes, account } of scenarios) {
    const replay = ({ repro, seed }: CampaignFinding): string => replayCommand(repro, name, seed);
    if (episodes !== undefined) lines.push(...episodeLines(episodes, { style, replay }));
    if (account !== undefined && scenarios.length > 1) lines.push(`routes of ${name}:`);
    lines.push(...accountLines(account));
  }
  // A passing summary joins the lines on each subject into one. Other summaries keep them separate, because the user
  // has to act on them.
  const isBrief = report.verdict === "held" && !isVerbose;
  const together = (some: readonly string[]): readonly string[] => (isBrief ? oneLine(some) : some);
  const { entries = 0, skipped, inOtherShards } = report.corpus ?? {};
  const hasCorpus = isVerbose || entries > 0 || (skipped ?? inOtherShards) !== undefined;
  return [
    ...lines,
    ...(isRealTime(report) ? [] : scenarios.map(testedLine)),
    ...(report.verdict === "failed" ? [] : [...faultsLine(scenarios), ...checkedLine(report, options)]),
    ...(report.verdict === "held" ? uncalledLine(scenarios, isVerbose) : []),
    ...codeCoverageLines(report.codeCoverage, isVerbose),
    ...changedLines(report.changed, isVerbose),
    ...together([...(hasCorpus ? corpusLine(report) : []), ...entryConcerns(report, options.command)]),
    ...decayLines(report, options.command),
    ...together(knownLines(report)),
    ...together(baselineLines(report)),
    ...costLines(report),
    ...gapLines(report, options).map((line) => style.yellow(line)),
    ...report.scenarios.flatMap((scenario) => unknownLines(scenario, style, replayCommand)),
    ...places,
    ...verdictLines(report, style, options.isUnconfirmed),
  ];
}

/**
 * Returns the lines about everything that was skipped, left untested or tested too little. Unless verbose, the notes
 * are joined into one line, and so are the lines with the label "untested", those with "tested little", and the rest.
 */
export function gapLines(report: CampaignReport, { isVerbose, isPlanGiven }: SummaryOptions): readonly string[] {
  const { scenarios } = report;
  const gaps = [
    ...notRunLines(report),
    ...skippedLines(report),
    ...(isPlanGiven === true && !isVerbose ? scenarios.flatMap(notInjectedLine) : []),
    ...warningLines(scenarios, isVerbose),
    ...gapRemarks(scenarios, isVerbose),
    ...(isVerbose || report.stopped === "failures" ? [] : unreachedLine(report)),
  ];
  const notes = noteLines(scenarios, false);
  const remarks = scenarios.flatMap(remarkLines);
  const others = gaps.filter((line) => !notes.includes(line) && !remarks.includes(line));
  const labelOf = (line: string): string | undefined => /^(untested|tested little): /.exec(line)?.[1];
  const byLabel = [...new Set(others.map(labelOf))].map((label) => others.filter((line) => labelOf(line) === label));
  const shown = isVerbose ? gaps : [...remarks, ...oneLine(notes), ...byLabel.flatMap(oneLine)];
  return [...departureLines(scenarios), ...shown];
}

/** Returns the warnings of the scenarios. Unless verbose, a warning of more than two scenarios is printed once. */
function warningLines(scenarios: readonly ScenarioReport[], isVerbose: boolean): string[] {
  const all = scenarios.flatMap(({ name, marks, specification, warnings = [] }) =>
    [
      ...(isVerbose ? warnings : briefWarnings(warnings)).filter((line) => placeIn(line) === undefined),
      ...limitWarnings(marks),
      ...(specification?.warnings ?? []),
    ].map((line) => ({ name, line })),
  );
  const lines = all.map(({ name, line }) => {
    const count = isVerbose ? 1 : all.filter((other) => other.line === line).length;
    return `${count > 2 ? counted(count, "scenario") : name}: ${line}`;
  });
  return [...new Set(lines)];
}

/** Names the first of the program's own `sometimes` and `reachable` that no run reached. */
function unreachedLine({ unreached }: CampaignReport): string[] {
  const names = [...new Set(unreached.map(({ name }) => JSON.stringify(name)))];
  return names.length === 0 ? [] : [`untested: ${fitted(names, "situations (see --verbose)")}, which no run reached`];
}

/** Returns one warning for each violated design rule, however many scenarios violated it. */
function departureLines(scenarios: readonly ScenarioReport[]): string[] {
  const all = scenarios.flatMap(({ warnings = [] }) => warnings.filter((line) => placeIn(line) !== undefined));
  const lines = [...new Map(all.map((line) => [placeIn(line), `warning: ${line}`])).values()];
  return lines.length === 0
    ? []
    : [...lines, "  If you did not intend that, --design-rules gives a failure to explain."];
}

/**
 * Keeps only one warning about each message field. A field that a codec cannot encode often occurs in every message
 * type, and one example is enough.
 */
function briefWarnings(warnings: readonly string[]): string[] {
  const subjects = warnings.map((line) => /: (message\S+) is /.exec(line)?.[1] ?? line);
  const firsts = warnings.filter((_, i) => subjects.indexOf(subjects[i]!) === i);
  const more = warnings.length - firsts.length;
  return more === 0 ? firsts : [...firsts, `${counted(more, "similar warning")} (see --verbose)`];
}

/** Joins lines into one, omitting a label such as "untested:" if the previous line has the same label. */
function oneLine(lines: readonly string[]): string[] {
  const labelOf = (line = ""): string => /^[^:\n]+: /.exec(line)?.[0] ?? "";
  const parts = lines.map((line, i) =>
    labelOf(line) === labelOf(lines[i - 1]) ? line.slice(labelOf(line).length) : line,
  );
  return lines.length === 0 ? [] : [parts.map((part) => part.trim().replace(/\s*\n\s*/g, " ")).join("; ")];
}

function testedLine(scenario: ScenarioReport): string {
  const { name, runs, corpusRuns, addedRuns, coveringRuns, baselineRuns, failed, unknown, operations, faults } =
    scenario;
  const effective = Object.values(faults).reduce((sum, each) => sum + each.effective, 0);
  const purposes = [
    ...(coveringRuns === undefined ? [] : [`${grouped(coveringRuns)} added to cover its settings`]),
    ...(addedRuns === undefined ? [] : [`${grouped(addedRuns)} added in search of a fault with an effect`]),
    ...(baselineRuns === undefined ? [] : [`${grouped(baselineRuns)} of the baseline`]),
  ];
  const added = purposes.length === 0 ? "" : ` (${purposes.join(", ")})`;
  // Also show the median run's count if a few large runs account for most of the operations.
  const { completedMedian } = scenario.floors;
  const isSkewed = runs >= 5 && operations.ok > 3 * Math.max(1, completedMedian) * (runs + corpusRuns);
  const median = isSkewed ? ` (${grouped(completedMedian)} in the median run)` : "";
  const isScript = scenario.tested?.properties[SCRIPT_PROPERTY] !== undefined;
  const actions = Object.entries(scenario.tested?.operations ?? {}).filter(([f]) => f.startsWith(ACTION_ROW));
  const acted = actions.reduce((sum, [, { succeeded }]) => sum + succeeded, 0);
  return `tested ${name}: ${[
    counted(runs + corpusRuns, "run") + added,
    ...(failed === 0 ? [] : [`${grouped(failed)} failed`]),
    ...(unknown === 0 ? [] : [`${grouped(unknown)} unknown`]),
    ...(operations.ok === 0 && isScript ? [] : [counted(operations.ok, "successful operation") + median]),
    ...(actions.length === 0 ? [] : [counted(acted, "action")]),
    `${counted(effective, "fault")} with an effect`,
  ].join(", ")}`;
}

/**
 * Returns the summary line that lists the fault kinds with an effect, and then the kinds without one. The kinds that the
 * test names and those of a server come first, and are always shown. The others follow, most frequent first.
 */
function faultsLine(scenarios: readonly ScenarioReport[]): string[] {
  const counts = faultCounts(scenarios);
  const requested = scenarios.flatMap(({ requestedKinds = [] }) => requestedKinds);
  // List a requested fault kind even if no plan had it. Skip this if no fault at all was injected, which the summary
  // already says.
  if (counts.size > 0)
    for (const kind of requested) if (!counts.has(kind)) counts.set(kind, { injected: 0, effective: 0 });
  const rank = (kind: string): number => Number(requested.includes(kind) || isServerKind(kind));
  const kinds = [...counts].sort(([a, x], [b, y]) => rank(b) - rank(a) || y.effective - x.effective);
  const shownMin = (hasEffect: boolean): number =>
    kinds.filter(([kind, { effective }]) => rank(kind) > 0 && effective > 0 === hasEffect).length;
  const named = kinds.flatMap(([kind, { effective }]) => (effective === 0 ? [] : `${grouped(effective)} ${kind}`));
  const idle = kinds.flatMap(([kind, { effective }]) => (effective === 0 ? kind : []));
  // Also list, for each scenario, the fault kinds that had an effect only in other scenarios.
  const ofOne = scenarios
    .map(({ name, faults }) => ({
      name,
      own: Object.keys(faults).filter((kind) => faults[kind]!.effective === 0 && !idle.includes(kind)),
    }))
    .sort((x, y) => y.own.length - x.own.length)
    .flatMap(({ name, own }) => (own.length === 0 ? [] : `without effect in ${name}: ${fitted(own, "kinds")}`));
  const parts = [
    ...(named.length === 0 ? [] : [fitted(named, "kinds", shownMin(true))]),
    ...(idle.length === 0 ? [] : [`without effect: ${fitted(idle, "kinds", shownMin(false))}`]),
    ...ofOne.slice(0, IDLE_SCENARIOS_MAX),
    ...(ofOne.length > IDLE_SCENARIOS_MAX ? ["more in report.json"] : []),
  ];
  return parts.length === 0 ? [] : [`faults: ${parts.join("; ")}`];
}

function checkedLine(
  { scenarios, determinism }: CampaignReport,
  { checked = [], isVerbose }: SummaryOptions,
): string[] {
  const compared = scenarios.reduce((sum, { specification }) => sum + (specification?.runs ?? 0), 0);
  // List property names with a dot last, because they check details of a protocol.
  const plainFirst = checked.toSorted((x, y) => Number(x.includes(".")) - Number(y.includes(".")));
  const parts = [
    ...(checked.length === 0 ? [] : [isVerbose ? checked.join(", ") : fitted(plainFirst, "properties")]),
    ...(compared === 0 ? [] : [`TLA+ conformance in ${counted(compared, "run")}`]),
    ...(determinism.checked === 0 ? [] : [`determinism in ${counted(determinism.checked, "run")}`]),
  ];
  return parts.length === 0 ? [] : [`checked: ${parts.join("; ")}`];
}

/** Joins as many items as fit in most of a line, but at least `countMin`, and says how many more there are. */
function fitted(items: readonly string[], plural: string, countMin = 1): string {
  let count = items.length;
  while (count > Math.max(1, countMin) && items.slice(0, count).join(", ").length > WIDTH_MAX - 30) count--;
  const more = items.length - count;
  return more < 2 ? items.join(", ") : `${items.slice(0, count).join(", ")} and ${grouped(more)} more ${plural}`;
}

function knownLines({ failureKinds = [], scenarios }: CampaignReport): string[] {
  return failureKinds
    .filter(({ known }) => known !== undefined)
    .map(({ known, ...each }) => {
      const of = scenarios.length > 1 ? ` of ${each.scenario}` : "";
      const share = `in ${counted(each.count, "run")}${of} (${shareText(each.share)})`;
      return `known failure: ${[each.kind, share, ...remarksOf(each)].join(", ")}, tolerated for ${JSON.stringify(known)}`;
    });
}

function notInjectedLine({ name, plans: { faults, unstruck, missed } }: ScenarioReport): string[] {
  const reasons = Object.entries(unstruck).map(
    ([code, count]) => `${count}: ${MISS_REASONS[code as MissCode] ?? code}`,
  );
  const count = Object.values(unstruck).reduce((sum, each) => sum + each, 0);
  // Print nothing if some fault was injected in no run at all, because the verdict already gives the reason.
  return count === 0 || count === faults || missed !== undefined
    ? []
    : [`${name}: ${count} of ${counted(faults, "planned fault")} not injected (${reasons.join(", ")})`];
}
