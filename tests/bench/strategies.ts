/**
 * `npm run bench -- strategies [--budget SECONDS --per-family N strategy …]`: how much processor time each search strategy
 * needs to find catalogued bugs (docs/reference/benchmarks.md).
 *
 * The hash of its id puts each bug into the half that strategies may be tuned on, or into the held-out half. From
 * each half the same hash draws some bugs of each family, easy ones last. Results are kept in .seedbed/, and a second
 * call goes on from there.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import type { Bug } from "../../scenarios/bug.ts";
import { BUGS_BY_SYSTEM } from "../../scenarios/bugs.ts";
import { type HuntStart, hunt } from "../../campaign/bugs/hunt.ts";
import { type Duration, logRank } from "../../campaign/bugs/statistics.ts";
import { buildMutant } from "../../campaign/bugs/mutant.ts";
import { GUIDED_STRATEGIES, type SearchStrategy } from "../../campaign/search/strategy.ts";
import { searchStrategyOf } from "../../cli/arguments.ts";
import { integerOf } from "../../runtime/command/values.ts";
import { STRATEGIES } from "../../nemesis/draw/strategies.ts";

type Measurement = {
  readonly bug: string;
  readonly strategy: SearchStrategy;
  readonly starts: readonly Pick<HuntStart, "caught" | "seeds" | "events" | "cpuMs" | "property">[];
};

/** `score` is the log-rank statistic against swarm; `seconds` the restricted mean. */
type Cell = Measurement & { readonly found: number; readonly seconds: number; readonly score: number };

/** Standard deviations: five per cent, two-sided. */
const SIGNIFICANT = 1.96;
const STARTS_MIN = 3;
const STARTS_MAX = 10;

export async function benchStrategies(args: string[]): Promise<void> {
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: { budget: { type: "string", default: "8" }, "per-family": { type: "string", default: "1" } },
  });
  const cpuMsMax = 1000 * integerOf("--budget", values.budget, 1);
  const perFamily = integerOf("--per-family", values["per-family"], 1);
  const file = path.join(".seedbed", `strategies-${values.budget}s.jsonl`);
  const named = positionals.flatMap((strategy) => searchStrategyOf({ strategy }).strategy ?? []);
  const strategies = [...STRATEGIES, ...GUIDED_STRATEGIES].filter(
    (strategy) => named.length === 0 || strategy === "swarm" || named.includes(strategy),
  );
  const earlier = stored(file);
  fs.mkdirSync(path.dirname(file), { recursive: true });
  for (const [half, title] of ["The half for tuning", "The held-out half"].entries()) {
    const measurements: Measurement[] = [];
    for (const bug of sample(half, perFamily)) {
      for (const strategy of strategies) {
        const known = earlier.find((result) => result.bug === bug.id && result.strategy === strategy);
        if (known === undefined) console.error(`${bug.id} ${strategy}`);
        measurements.push(known ?? (await measure(bug, strategy, cpuMsMax)));
        if (known === undefined) fs.appendFileSync(file, `${JSON.stringify(measurements.at(-1))}\n`);
      }
    }
    console.log(`### ${title}\n\n${strategyTable(measurements, cpuMsMax)}\n`);
  }
}

function sample(half: number, perFamily: number): readonly Bug[] {
  const hash = ({ id }: Bug): number => createHash("sha256").update(id).digest().readUInt32BE();
  const ease = ({ difficulty }: Bug): number => Number(difficulty === "easy");
  return Object.values(BUGS_BY_SYSTEM).flatMap((family) =>
    family
      .filter((bug) => hash(bug) % 2 === half)
      .sort((x, y) => ease(x) - ease(y) || hash(x) - hash(y))
      .slice(0, perFamily),
  );
}

function stored(file: string): Measurement[] {
  if (!fs.existsSync(file)) return [];
  const lines = fs.readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Measurement);
}

async function measure(bug: Bug, strategy: SearchStrategy, cpuMsMax: number): Promise<Measurement> {
  // Ten starts where they fit into the time that three failing ones take.
  const isEnough = (starts: readonly HuntStart[]): boolean =>
    starts.length >= STARTS_MIN && sum(starts.map(({ cpuMs }) => cpuMs)) >= STARTS_MIN * cpuMsMax;
  const limits = { seedsMax: 1_000_000, starts: STARTS_MAX, clientSeedsMax: 0, cpuMsMax, isEnough };
  const { starts } = await hunt(bug, buildMutant(bug), { ...limits, workers: 1, strategy });
  const kept = starts.map(({ caught, seeds, events, cpuMs, property }) => ({ caught, seeds, events, cpuMs, property }));
  return { bug: bug.id, strategy, starts: kept };
}

/** Every bug must have been measured with every strategy, swarm among them. */
function strategyTable(measurements: readonly Measurement[], cpuMsMax: number): string {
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
