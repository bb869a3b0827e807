/** The output of `seedbed start`: a row for each core system, the verdict and what to try next, on one screen. */
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { RunLine } from "../../campaign/store/run-line.ts";
import { compareSeeds } from "../../campaign/runs/seed-order.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import { CORE_FAMILIES, CORE_SYSTEMS, type CoreSystem } from "./core-systems.ts";
import { corpusLine } from "./corpus.ts";
import { costLines } from "./costs.ts";
import { baselineLines } from "./kinds.ts";
import { progressReporter, type Reporter, type Terminal } from "./reporters.ts";
import { counted, grouped, table } from "./style.ts";
import { formatSummary, gapLines } from "./summary.ts";
import { countsLine } from "./verdict.ts";
import { isSeed } from "../../campaign/runs/run-name.ts";

const LEGEND = [
  "stack: all four on the same machines, with the KV store behind the balancer",
  "operations: those that succeeded; partitions to other: faults that had an effect; checks: properties verified",
];

/**
 * Returns the reporter of `seedbed start`. A campaign that does not pass gets the usual summary, which names each
 * scenario. `folder` is the value of `--out`. The remarks that exact seeds skip the corpus and aimed runs are printed
 * only if the user chose the seeds (`hasOwnSeeds`).
 */
export function coreReporter(terminal: Terminal, folder: string | undefined, hasOwnSeeds = false): Reporter {
  const progress = progressReporter(terminal);
  const checked = new Map(CORE_SYSTEMS.map((system) => [system, new Set<string>()]));
  let sample: RunLine | undefined;
  return {
    onEvent: (event) => {
      progress.onEvent(event);
      if (event.type !== "run") return;
      const { line, properties = [] } = event;
      for (const [{ scenarios }, names] of checked)
        if (scenarios.includes(line.scenario)) for (const { name } of properties) names.add(name);
      if (isSample(line) && (sample === undefined || compareSeeds(line.seed, sample.seed) < 0)) sample = line;
    },
    onEnd: progress.onEnd,
    onSummary: (whole, options) => {
      const report = hasOwnSeeds ? whole : { ...whole, aimedSkipped: [] };
      const { style } = terminal;
      const hasPassed = report.verdict === "held" && report.determinism.differed === 0 && report.interrupted !== true;
      const lines = hasPassed
        ? [
            "",
            ...systemTable(report, checked),
            ...LEGEND.map((line) => style.dim(line)),
            "",
            ...executedAgain(report),
            ...(hasOwnSeeds || report.base !== null ? corpusLine(report) : []),
            ...baselineLines(report),
            ...costLines(report),
            ...gapLines(report, options).map((line) => style.yellow(line)),
            `${style.green.bold("held")}: ${countsLine(report)}`,
            "",
            ...nextSteps(terminal, sample, folder),
          ]
        : formatSummary(report, style, options);
      terminal.out(`${lines.join("\n")}\n`);
    },
  };
}

/**
 * Returns the summary lines that count the runs repeated to check determinism, and the runs compared with a TLA+
 * specification.
 */
function executedAgain({ determinism: { checked }, scenarios }: CampaignReport): string[] {
  const compared = scenarios.reduce((sum, { specification }) => sum + (specification?.runs ?? 0), 0);
  return [
    ...(checked === 0 ? [] : [`determinism: ${counted(checked, "run")} repeated in another process, all identical`]),
    ...(compared === 0
      ? []
      : [`specifications: ${counted(compared, "run")} compared with a TLA+ specification, no mismatch`]),
  ];
}

/**
 * True if a run is suitable for the suggested replay command: a run of `stack` in which a fault had an effect, and
 * which its seed alone reproduces.
 */
function isSample({ scenario, faults, ...run }: RunLine): boolean {
  return scenario === "stack" && isSeed(run) && effectiveFaults({ faults }) > 0;
}

/** Counts the faults of these kinds that had an effect, by default those of all kinds. */
function effectiveFaults({ faults }: Pick<RunLine, "faults">, kinds: readonly string[] = Object.keys(faults)): number {
  return kinds.reduce((sum, kind) => sum + (faults[kind]?.effective ?? 0), 0);
}

function systemTable(report: CampaignReport, checked: ReadonlyMap<CoreSystem, ReadonlySet<string>>): string[] {
  const rows = [["system", "runs", "operations", ...CORE_FAMILIES.keys(), "other", "checks"]];
  const named = ["such as"];
  for (const [{ name, scenarios, examples }, properties] of checked) {
    const total = (count: (scenario: ScenarioReport) => number): number =>
      report.scenarios.reduce((sum, each) => sum + (scenarios.includes(each.name) ? count(each) : 0), 0);
    const runs = total((each) => each.runs + each.corpusRuns);
    const faults = [...CORE_FAMILIES.values()].map((kinds) => total((each) => effectiveFaults(each, kinds)));
    const others = faults.reduce((left, count) => left - count, total(effectiveFaults));
    const counts = [runs, total(({ operations }) => operations.ok), ...faults, others, properties.size];
    rows.push([name, ...counts.map((count) => grouped(count))]);
    named.push(examples.filter((example) => properties.has(example)).join(", "));
  }
  return table(rows).map((row, i) => `${row}  ${named[i]}`.trimEnd());
}

function nextSteps({ command }: Terminal, sample: RunLine | undefined, folder: string | undefined): string[] {
  const steps = [
    ...(sample === undefined ? [] : [["replay a seed", `replay stack ${shellFlag("--seed", sample.seed)}`] as const]),
    ["open the report", `report${folder === undefined ? "" : ` ${shellPath(folder)}`} --open`],
    ["watch it find a bug", "lesson"],
    ["try fresh seeds", "campaign stack"],
  ] as const;
  return steps.map(([purpose, words]) => `${`${purpose}:`.padEnd(21)}${command(words)}`);
}
