/** Strategies against swarm, bug by bug, as a table in Markdown. */
import type { HuntStart } from "../../campaign/bugs/hunt.ts";
import { type Duration, logRank } from "../../campaign/bugs/statistics.ts";
import type { SearchStrategy } from "../../campaign/search/strategy.ts";

export type Measurement = {
  readonly bug: string;
  readonly strategy: SearchStrategy;
  readonly starts: readonly Pick<HuntStart, "caught" | "seeds" | "events" | "cpuMs" | "property">[];
};

/** `score` is the log-rank statistic against swarm; `seconds` the restricted mean. */
type Cell = Measurement & { readonly found: number; readonly seconds: number; readonly score: number };

/** Standard deviations: five per cent, two-sided. */
const SIGNIFICANT = 1.96;

/** Every bug must have been measured with every strategy, swarm among them. */
export function strategyTable(measurements: readonly Measurement[], cpuMsMax: number): string {
  // What comes after the budget was never seen.
  const durations = ({ starts }: Measurement): Duration[] =>
    starts.map(({ caught, cpuMs }) => ({ caught: caught && cpuMs <= cpuMsMax, time: Math.min(cpuMs, cpuMsMax) }));
  const cells = measurements.map((measurement): Cell => {
    const own = durations(measurement);
    const swarm = measurements.find(({ bug, strategy }) => bug === measurement.bug && strategy === "swarm")!;
    return {
      ...measurement,
      found: own.filter(({ caught }) => caught).length,
      seconds: sum(own.map(({ time }) => time)) / own.length / 1000,
      score: logRank([[own, durations(swarm)]]) ?? 0,
    };
  });
  const strategies = [...new Set(cells.map(({ strategy }) => strategy))];
  const row = (title: string, describe: (column: readonly Cell[]) => string): string[] => [
    title,
    ...strategies.map((name) => describe(cells.filter(({ strategy }) => strategy === name))),
  ];
  const bugs = [...new Set(cells.map(({ bug }) => bug))];
  return [
    ["bug", ...strategies],
    row("---", () => "---"),
    ...bugs.map((bug, i) => row(bug, (column) => describeCell(column[i]!))),
    row("sum of the means", (column) => `${sum(column.map(({ seconds }) => seconds)).toFixed(1)} s`),
    row("better, worse, undecided", describeScores),
    row("missed", (column) => column.flatMap(({ bug, found }) => (found === 0 ? [bug] : [])).join(", ") || "none"),
  ]
    .map((texts) => `| ${texts.join(" | ")} |`)
    .join("\n");
}

function describeCell({ strategy, starts, found, seconds, score }: Cell): string {
  const runs = Math.round(sum(starts.map(({ seeds }) => seeds)) / starts.length);
  const thousands = Math.round(sum(starts.map(({ events }) => events)) / starts.length / 1000);
  const test = strategy === "swarm" ? "" : `, z ${score.toFixed(1)}`;
  return `${found}/${starts.length}, ${seconds.toFixed(1)} s${test} (${runs}; ${thousands}k)`;
}

function describeScores(column: readonly Cell[]): string {
  if (column[0]?.strategy === "swarm") return "";
  const better = column.filter(({ score }) => score > SIGNIFICANT).length;
  const worse = column.filter(({ score }) => score < -SIGNIFICANT).length;
  return `${better}, ${worse}, ${column.length - better - worse}`;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
