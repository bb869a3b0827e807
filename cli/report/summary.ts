/**
 * What a campaign prints at its end: one screen of 80 columns. A line for each scenario, what needs attention, the
 * verdict and what to do next. Details of a healthy campaign are shown with --verbose, or where there is one scenario
 * only.
 */
import type { ChalkInstance } from "chalk";
import type { ScenarioReport } from "../../campaign/aggregate.ts";
import type { CampaignReport } from "../../campaign/campaign-report.ts";
import { ENTRY_PROPERTY } from "../../campaign/corpus-report.ts";
import type { CampaignFinding } from "../../campaign/episodes.ts";
import { controlText } from "../../campaign/control-findings.ts";
import type { MissCode } from "../../nemesis/index.ts";
import { codeCoverageLines } from "./code-coverage.ts";
import { accountLines } from "./account.ts";
import { episodeLines, isRealTime } from "./episodes.ts";
import { aimedLines, noveltyLines } from "./novelty.ts";
import { compact, counted, grouped, table, withCommas, wrapped } from "./style.ts";
import { limitWarnings } from "../../run/production-limits.ts";
import { corpusConcerns, corpusLine } from "./corpus.ts";
import { baselineLines, failureKinds, kindTable } from "./kinds.ts";
import { notRunLines, skippedLines } from "./not-run.ts";
import { unknownLines } from "./unknowns.ts";
import { neverLines, restartLines, untestedLines } from "./untested.ts";

export type SummaryWish = {
  readonly isVerbose: boolean;
  /** How the reader calls a command of the tool: "list" as "npx seedbed list". */
  readonly command: (words: string) => string;
  readonly replayCommand: (repro: string | null, scenario: string, seed: string) => string;
};

const WIDTH_MAX = 80;
const OPERATIONS_LEGEND = "(ops: client operations; fail = had no effect, info = outcome unknown)";

export function formatSummary(report: CampaignReport, style: ChalkInstance, wish: SummaryWish): string[] {
  // An interrupted campaign says of the others that they were not run.
  const scenarios = report.scenarios.filter(({ runs, corpusRuns }) => runs + corpusRuns > 0);
  const isDetailed = wish.isVerbose || scenarios.length === 1;
  const lines = [
    ...(report.controlFindings ?? []).map((each) => style.yellow(controlText(each))),
    ...codeCoverageLines(report.codeCoverage, wish.isVerbose),
  ];
  for (const { name, episodes, account } of scenarios) {
    const replay = ({ repro, seed }: CampaignFinding): string => wish.replayCommand(repro, name, seed);
    if (episodes !== undefined) lines.push("", ...episodeLines(episodes, { style, replay }));
    if (account !== undefined && scenarios.length > 1) lines.push(`routes of ${name}:`);
    lines.push(...accountLines(account));
  }
  lines.push("", ...(isRealTime(report) ? [] : [...scenarioTable(scenarios), style.dim(OPERATIONS_LEGEND)]));
  if (isDetailed) {
    lines.push(...faultLines(scenarios), ...scenarios.flatMap(planLines), ...scenarios.flatMap(restartLines));
    if (wish.isVerbose) lines.push(...scenarios.flatMap(floorLines));
    for (const scenario of scenarios) lines.push(...specificationLines(scenario, style));
  } else {
    lines.push(...faultSum(scenarios));
  }
  lines.push(...executedAgain(report, style, isDetailed), ...noveltyLines(report, wish.isVerbose));
  lines.push(...aimedLines(report, wish.isVerbose), ...corpusLine(report));
  lines.push(...[...skippedLines(report), ...corpusConcerns(report, wish.command)].map((line) => style.yellow(line)));
  lines.push(...concerns(report, style, wish.isVerbose), ...baselineLines(report));
  lines.push(...kindLines(report, wish), ...verdictLines(report, style));
  return [...lines, ...nextLine(report, wish)];
}

/** The findings of episodes have their own lines, each cause once. */
function kindLines(report: CampaignReport, { replayCommand }: SummaryWish): string[] {
  const kinds = failureKinds(report).filter(({ scenario, property }) => {
    const { episodes } = report.scenarios.find(({ name }) => name === scenario)!;
    return episodes?.findings.some(({ check }) => check === property) !== true;
  });
  const rows = kindTable(kinds, ({ replay, repro, scenario, seed }) => replay ?? replayCommand(repro, scenario, seed));
  return rows.length === 0 ? [] : ["", ...rows, ""];
}

/** What a reader must not miss, in any campaign. */
export function concerns(report: CampaignReport, style: ChalkInstance, isVerbose: boolean): string[] {
  return [
    ...[...untestedLines(report.scenarios), ...neverLines(report.scenarios)].map((line) => style.yellow(line)),
    ...report.scenarios.flatMap(({ name, marks, specification }) =>
      [...limitWarnings(marks), ...(specification?.warnings ?? [])].map((line) => style.yellow(`${name}: ${line}`)),
    ),
    ...(isVerbose ? unreachedLines(report) : unreachedCount(report)).map((line) => style.yellow(line)),
    ...report.scenarios.flatMap((scenario) => unknownLines(scenario, style)),
    ...(report.vacuous ?? []).map((reason) => style.yellow(`unknown: ${reason}`)),
    ...notRunLines(report).map((line) => style.yellow(line)),
  ];
}

/** Counts the runs as the progress and the table do: with those of the corpus. */
export function countsLine({ totals, scenarios, seeds, base }: CampaignReport): string {
  const { failed, unknown, wallMs } = totals;
  const runs = scenarios.reduce((sum, { corpusRuns }) => sum + corpusRuns, totals.runs);
  const known = scenarios.reduce((sum, each) => sum + (each.known ?? 0), 0);
  const of = `seeds ${seeds}${base === null ? "" : `, base ${base}`}`;
  return `${counted(runs, "run")}, ${failed} failed, ${known === 0 ? "" : `${known} known, `}${unknown} unknown in ${(wallMs / 1000).toFixed(1)} s (${of})`;
}

function verdictLines(report: CampaignReport, style: ChalkInstance): string[] {
  const { totals } = report;
  const hasDiffered = report.determinism.differed > 0;
  const word = {
    held: style.green.bold("held"),
    failed: style.red.bold("failed"),
    unknown: hasDiffered ? style.red.bold("nondeterminism") : style.yellow.bold("unknown"),
  }[report.verdict];
  return [
    `${report.interrupted === true ? "interrupted: " : ""}${word}: ${countsLine(report)}`,
    `${compact(totals.eventsPerSecond)} events/s, ${grouped(totals.virtualSecondsPerSecond)} virtual seconds per second, ${counted(report.workers, "worker")}`,
  ].slice(0, isRealTime(report) ? 1 : 2);
}

/** What to do now: look at what went wrong, or look further. */
function nextLine(report: CampaignReport, { command, replayCommand }: SummaryWish): string[] {
  for (const { name, failures } of report.scenarios) {
    const [first] = failures;
    if (first !== undefined) return [`next: ${replayCommand(first.repro, name, first.seed)}`];
  }
  for (const { name, unknowns } of report.scenarios) {
    const first = unknowns.find(({ property }) => property !== ENTRY_PROPERTY);
    if (first !== undefined) return [`next: ${replayCommand(first.repro, name, first.seed)}`];
  }
  if (report.verdict !== "held" || report.scenarios.length <= 1 || isRealTime(report)) return [];
  return [`next: --seeds N for more runs, --verbose for details, or ${command("list")}`];
}

/** Runs that were executed twice, and where one line is to do, those that were compared with a specification. */
export function executedAgain(report: CampaignReport, style: ChalkInstance, isDetailed: boolean): string[] {
  const { checked, differed } = report.determinism;
  const parts: string[] = [];
  if (checked > 0 || differed > 0) {
    const result = differed === 0 ? "all identical" : style.red(`${differed} differed`);
    parts.push(`determinism: ${counted(checked, "run")} repeated in another process, ${result}`);
  }
  const compared = isDetailed ? [] : report.scenarios.flatMap(({ specification }) => specification ?? []);
  if (compared.length > 0) {
    const runs = compared.reduce((sum, specification) => sum + specification.runs, 0);
    const mismatches = compared.reduce((sum, specification) => sum + specification.mismatches, 0);
    const result = mismatches === 0 ? "no mismatch" : style.red(counted(mismatches, "mismatch", "mismatches"));
    parts.push(`specifications: ${counted(runs, "run")} compared, ${result}`);
  }
  return parts;
}

/** The faults of all scenarios in a line, and the kinds that never made a difference by name. */
function faultSum(scenarios: readonly ScenarioReport[]): string[] {
  const kinds = [...faultCounts(scenarios)];
  if (kinds.length === 0) return [];
  const sum = (part: "injected" | "effective"): number => kinds.reduce((all, [, counts]) => all + counts[part], 0);
  const unstruck = scenarios
    .flatMap(({ plans }) => Object.values(plans.unstruck))
    .reduce((all, count) => all + count, 0);
  const missed = unstruck === 0 ? "" : `; ${grouped(unstruck)} not injected`;
  const line = `faults: ${grouped(sum("injected"))} injected (${counted(kinds.length, "kind")}), ${grouped(sum("effective"))} had an effect${missed}`;
  const idle = kinds.filter(([, { effective }]) => effective === 0).map(([kind]) => kind);
  return idle.length === 0 ? [line] : [line, ...listLines("  kinds that had no effect: ", idle)];
}

function unreachedCount({ unreached: { length } }: CampaignReport): string[] {
  return length === 0 ? [] : [`reachability: ${counted(length, "condition")} did not occur; see --verbose`];
}

const UNREACHED_SHOWN_MAX = 5;

/** Where the campaign is blind, and a run to begin with: it came to the place and found the condition false. */
export function unreachedLines({ unreached }: CampaignReport): string[] {
  const lines = unreached.slice(0, UNREACHED_SHOWN_MAX).map(({ name, scenario, runs, seed, distance }) => {
    const which = distance === undefined ? "first" : `closest (distance ${distance})`;
    return `never reached: ${name} (${scenario}: evaluated in ${counted(runs, "run")}, ${which} with seed ${seed})`;
  });
  const more = unreached.length - UNREACHED_SHOWN_MAX;
  return more > 0 ? [...lines, `never reached: ${more} more, in report.json`] : lines;
}

/** Runs against their specification, and the actions that the runs said nothing about. */
function specificationLines({ name, specification }: ScenarioReport, style: ChalkInstance): string[] {
  if (specification === undefined) return [];
  const { module, runs, mismatches, steps, neverMatched } = specification;
  const result = mismatches === 0 ? "no mismatch" : style.red(counted(mismatches, "mismatch", "mismatches"));
  const line = `specification: ${counted(runs, "run")} of ${name} compared with ${module}: ${grouped(steps)} steps, ${result}`;
  if (neverMatched.length === 0) return [line];
  return [line, ...listLines("  actions that did not occur in these runs: ", neverMatched)];
}

function scenarioTable(scenarios: readonly ScenarioReport[]): string[] {
  const head = ["scenario", "runs", "failed", "unknown", "events", "ops ok", "ops fail", "ops info"];
  const rows = scenarios.map((scenario) => [
    scenario.name,
    grouped(scenario.runs + scenario.corpusRuns),
    grouped(scenario.failed),
    grouped(scenario.unknown),
    compact(scenario.events),
    compact(scenario.operations.ok),
    compact(scenario.operations.fail),
    compact(scenario.operations.info),
  ]);
  return table([head, ...rows]);
}

/** Every kind with how often it struck and how often that made a difference, over all scenarios, by name. */
function faultCounts(scenarios: readonly ScenarioReport[]): Map<string, { injected: number; effective: number }> {
  const sums = new Map<string, { injected: number; effective: number }>();
  for (const { faults } of scenarios) {
    for (const [kind, { injected, effective }] of Object.entries(faults)) {
      const sum = sums.get(kind) ?? { injected: 0, effective: 0 };
      sums.set(kind, { injected: sum.injected + injected, effective: sum.effective + effective });
    }
  }
  return new Map([...sums].sort(([x], [y]) => (x < y ? -1 : 1)));
}

function faultLines(scenarios: readonly ScenarioReport[]): string[] {
  const cells = [...faultCounts(scenarios)].map(
    ([kind, { injected, effective }]) => `${kind} ${grouped(effective)}/${grouped(injected)}`,
  );
  if (cells.length === 0) return [];
  const width = Math.max(...cells.map((cell) => cell.length)) + 2;
  const columns = Math.max(1, Math.floor((WIDTH_MAX - 2) / width));
  const lines = ["faults by kind (had an effect / injected):"];
  for (let i = 0; i < cells.length; i += columns) {
    lines.push(
      `  ${cells
        .slice(i, i + columns)
        .map((cell) => cell.padEnd(width))
        .join("")}`.trimEnd(),
    );
  }
  return lines;
}

const WHY: { readonly [code in MissCode]: string } = {
  "after-end": "scheduled after the run had stopped, or after its time for faults",
  "point-never-reached": "their trigger event never occurred",
  "too-few-points": "their trigger event occurred too few times",
  "no-target": "their target matched no host",
  "over-budget": "they would have exceeded the damage budget",
};

/** How many faults were planned, and why some of them were not injected. */
function planLines({ name, plans: { faults, unstruck } }: ScenarioReport): string[] {
  const codes = Object.entries(unstruck).sort(([, x], [, y]) => y - x);
  if (codes.length === 0) return [];
  const all = codes.reduce((sum, [, count]) => sum + count, 0);
  return [
    `${name}: ${grouped(all)} of ${counted(faults, "planned fault")} not injected:`,
    ...codes.map(([code, count]) => `  ${grouped(count)}: ${WHY[code as MissCode] ?? code}`),
  ];
}

/** Whether the runs were worth their time; only for scenarios with enough runs to speak of a median. */
function floorLines(scenario: ScenarioReport): string[] {
  if (scenario.runs < 5) return [];
  const { floors, name } = scenario;
  const counts = Object.entries(floors.counts).map(
    ([count, { median, runsPerCent }]) => `${count} ${median} (in ${runsPerCent} % of runs)`,
  );
  const parts = [
    `${floors.completedMedian} operations ok`,
    `${floors.invokedInFaultWindowPerCent} % invoked during faults`,
    `${floors.effectiveFaultsMedian} faults with an effect`,
    `${floors.hottestKeyConcurrencyMedian} concurrent on the busiest key`,
    `${floors.infoPerCent} % with unknown outcome`,
    `${floors.wallMsMedian} ms`,
    ...counts,
  ];
  return listLines(`${name}, median run: `, parts);
}

function listLines(head: string, parts: readonly string[]): string[] {
  return wrapped(head, withCommas(parts), WIDTH_MAX, "    ");
}
