/**
 * `npm run bench:strategies [-- --budget SECONDS --per-family N strategy …]`: how much processor time each search strategy
 * needs to find catalogued bugs (docs/reference/benchmarks.md).
 *
 * The hash of its id puts each bug into the half that strategies may be tuned on, or into the half that judges them. From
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
import { buildMutant } from "../../campaign/bugs/mutant.ts";
import { GUIDED_STRATEGIES, type SearchStrategy } from "../../campaign/search/strategy.ts";
import { searchStrategyOf } from "../../cli/arguments.ts";
import { integerOf } from "../../runtime/command/values.ts";
import { STRATEGIES } from "../../nemesis/index.ts";
import { type Measurement, strategyTable } from "./strategy-table.ts";

const STARTS_MIN = 3;
const STARTS_MAX = 10;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { budget: { type: "string", default: "8" }, "per-family": { type: "string", default: "1" } },
});
const cpuMsMax = 1000 * integerOf("--budget", values.budget, 1);
const perFamily = integerOf("--per-family", values["per-family"], 1);
const file = path.join(".seedbed", `strategies-${values.budget}s.jsonl`);

function sample(half: number): readonly Bug[] {
  const hash = ({ id }: Bug): number => createHash("sha256").update(id).digest().readUInt32BE();
  const ease = ({ difficulty }: Bug): number => Number(difficulty === "easy");
  return Object.values(BUGS_BY_SYSTEM).flatMap((family) =>
    family
      .filter((bug) => hash(bug) % 2 === half)
      .sort((x, y) => ease(x) - ease(y) || hash(x) - hash(y))
      .slice(0, perFamily),
  );
}

function stored(): Measurement[] {
  if (!fs.existsSync(file)) return [];
  const lines = fs.readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Measurement);
}

/** Ten starts where they fit into the time that three failing ones take. */
function isEnough(starts: readonly HuntStart[]): boolean {
  return starts.length >= STARTS_MIN && starts.reduce((sum, { cpuMs }) => sum + cpuMs, 0) >= STARTS_MIN * cpuMsMax;
}

async function measure(bug: Bug, strategy: SearchStrategy): Promise<Measurement> {
  const limits = { seedsMax: 1_000_000, starts: STARTS_MAX, clientSeedsMax: 0, cpuMsMax, isEnough };
  const { starts } = await hunt(bug, buildMutant(bug), { ...limits, workers: 1, strategy });
  const kept = starts.map(({ caught, seeds, events, cpuMs, property }) => ({ caught, seeds, events, cpuMs, property }));
  return { bug: bug.id, strategy, starts: kept };
}

const named = positionals.flatMap((strategy) => searchStrategyOf({ strategy }).strategy ?? []);
const strategies = [...STRATEGIES, ...GUIDED_STRATEGIES].filter(
  (strategy) => named.length === 0 || strategy === "swarm" || named.includes(strategy),
);
const earlier = stored();
fs.mkdirSync(path.dirname(file), { recursive: true });
for (const [half, title] of ["The half for tuning", "The half that judges"].entries()) {
  const measurements: Measurement[] = [];
  for (const bug of sample(half)) {
    for (const strategy of strategies) {
      const known = earlier.find((result) => result.bug === bug.id && result.strategy === strategy);
      if (known === undefined) console.error(`${bug.id} ${strategy}`);
      measurements.push(known ?? (await measure(bug, strategy)));
      if (known === undefined) fs.appendFileSync(file, `${JSON.stringify(measurements.at(-1))}\n`);
    }
  }
  console.log(`### ${title}\n\n${strategyTable(measurements, cpuMsMax)}\n`);
}
