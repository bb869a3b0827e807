/** The statistics of a campaign, which --verbose prints before its summary. */
import type { ChalkInstance } from "chalk";
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { MissCode } from "../../nemesis/index.ts";
import { isRealTime } from "./episodes.ts";
import { aimedLines, noveltyLines } from "./novelty.ts";
import { compact, counted, grouped, table, withCommas, wrapped } from "./style.ts";
import { restartLines } from "./untested.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

const WIDTH_MAX = 80;
const OPERATIONS_LEGEND = "(ops: client operations; fail = had no effect, info = outcome unknown)";

/** Returns the statistics lines of a campaign. `scenarios` are the scenarios that had at least one run. */
export function statisticsLines(
  report: CampaignReport,
  scenarios: readonly ScenarioReport[],
  style: ChalkInstance,
): string[] {
  const { eventsPerSecond, virtualSecondsPerSecond } = report.totals;
  const speed = `${compact(eventsPerSecond)} events/s, ${grouped(virtualSecondsPerSecond)} virtual seconds per second, ${counted(report.workers, "worker")}`;
  return [
    ...(isRealTime(report) ? [] : [...scenarioTable(scenarios), style.dim(OPERATIONS_LEGEND), speed]),
    ...faultLines(scenarios),
    ...[planLines, restartLines, floorLines].flatMap((linesOf) => scenarios.flatMap(linesOf)),
    ...scenarios.flatMap((scenario) => specificationLines(scenario, style)),
    ...noveltyLines(report),
    ...aimedLines(report),
    ...unreachedLines(report),
  ];
}

const UNREACHED_SHOWN_MAX = 5;

/**
 * Lists the `sometimes` conditions that no run satisfied, each with an example run that evaluated the condition and
 * found it false.
 */
export function unreachedLines({ unreached }: CampaignReport): string[] {
  const lines = unreached.slice(0, UNREACHED_SHOWN_MAX).map(unreachedLine);
  const more = unreached.length - UNREACHED_SHOWN_MAX;
  return more > 0 ? [...lines, `never reached: ${more} more, in report.json`] : lines;
}

export function unreachedLine({ name, scenario, runs, distance, ...run }: CampaignReport["unreached"][number]): string {
  const which = distance === undefined ? "first" : `closest (distance ${distance})`;
  return `never reached: ${name} (${scenario}: evaluated in ${counted(runs, "run")}, ${which} with ${runLabel(run, String)})`;
}

/**
 * Returns the lines about a scenario's validation against its TLA+ specification, including the actions that occurred
 * in no run.
 */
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

/**
 * Returns, for each fault kind in alphabetical order, how many faults were injected and how many had an effect, summed
 * over the scenarios.
 */
export function faultCounts(
  scenarios: readonly ScenarioReport[],
): Map<string, { injected: number; effective: number }> {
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

export const MISS_REASONS: { readonly [code in MissCode]: string } = {
  "after-end": "scheduled after the run had stopped, or after its time for faults",
  "point-never-reached": "their trigger event never occurred",
  "too-few-points": "their trigger event occurred too few times",
  "no-target": "their target matched no host",
  "over-budget": "they would have exceeded the damage budget",
};

/** Returns the lines that say how many of a scenario's planned faults were not injected, and why. */
function planLines({ name, plans: { faults, unstruck } }: ScenarioReport): string[] {
  const codes = Object.entries(unstruck).sort(([, x], [, y]) => y - x);
  if (codes.length === 0) return [];
  const all = codes.reduce((sum, [, count]) => sum + count, 0);
  return [
    `${name}: ${grouped(all)} of ${counted(faults, "planned fault")} not injected:`,
    ...codes.map(([code, count]) => `  ${grouped(count)}: ${MISS_REASONS[code as MissCode] ?? code}`),
  ];
}

/**
 * Describes how much a scenario's median run tested. Returns nothing for fewer than five runs, whose median says
 * little.
 */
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
