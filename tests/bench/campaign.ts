/**
 * What the command line gets done in a given processor time, with start-up, workers, validation, second executions and
 * the store. All parts but `start` run the built package.
 *
 * SEEDBED_BENCH_PARTS selects parts, separated by commas. SEEDBED_BENCH_SECONDS is the length of a timed campaign
 * (default 60), and SEEDBED_BENCH_SEEDS the number of seeds of `first` and of each scenario (default 5); `core` takes
 * eight times as many, and `rates` twelve times.
 */
import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { StoredCampaign } from "../../campaign/store/stored-campaign.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { builtPackage } from "./built.ts";
import { headline, row } from "./measure.ts";

const OWN_CHECKOUT = path.resolve(import.meta.dirname, "../..");

/** `main` is the command line of the checkout's built package. */
type Side = { readonly checkout: string; readonly main: string };
type Bench = {
  readonly sides: readonly Side[];
  readonly folder: string;
  readonly seconds: number;
  readonly seeds: number;
};

const PARTS: { readonly [name: string]: (bench: Bench) => void } = { first, core, rates, timed, scenarios, start };

/** `against`: another checkout, installed and built. It is measured in turns with this one. */
export async function benchCampaign(against?: string): Promise<void> {
  const parts = process.env["SEEDBED_BENCH_PARTS"]?.split(",") ?? Object.keys(PARTS);
  const unknown = parts.find((name) => !Object.hasOwn(PARTS, name));
  if (unknown !== undefined)
    throw new UsageError(
      `SEEDBED_BENCH_PARTS: no part ${quoted(unknown)} (parts are ${Object.keys(PARTS).join(", ")})`,
    );
  const sizes = { seconds: countIn("SEEDBED_BENCH_SECONDS", 60), seeds: countIn("SEEDBED_BENCH_SEEDS", 5) };
  const others = against === undefined ? [] : [sideOf(against, against)];
  if (others.some(({ main }) => !fs.existsSync(main)))
    throw new UsageError(`--against: ${against} has no dist/cli/main.js. Run npm run build there.`);
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  try {
    const sides = [sideOf(OWN_CHECKOUT, builtPackage()), ...others];
    for (const name of parts) PARTS[name]!({ sides, folder, ...sizes });
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

function sideOf(checkout: string, built: string): Side {
  return { checkout: path.resolve(checkout), main: path.resolve(built, "dist/cli/main.js") };
}

function countIn(variable: string, usual: number): number {
  const text = process.env[variable] ?? String(usual);
  if (!/^[1-9]\d{0,5}$/.test(text))
    throw new UsageError(`${variable}: expected a positive integer, found ${quoted(text)}`);
  return Number(text);
}

/** One run in a new process. */
function first({ sides, folder, seeds }: Bench): void {
  const sums = sides.map(() => 0);
  for (let seed = 1; seed <= seeds; seed++)
    sides.forEach(({ main }, i) => {
      sums[i]! += timeOf([process.execPath, main, "run", "txn", "--seed", `${seed}`], folder).processor;
    });
  compare(`first run of txn, mean of ${seeds} seeds`, "processor s", sums, (sum) => sum / seeds, headline);
}

/** One short campaign of the KV store, the CRDTs, membership and the balancer. */
function core({ sides, folder, seeds }: Bench): void {
  const words = ["kv", "crdt-maps", "membership", "balancer", "--seeds", `1..${8 * seeds}`];
  const done = sides.map((side) => campaign(side, words, folder));
  compare(`\`campaign ${words.join(" ")} --workers 1\``, "processor s", done, (each) => each.processor, headline);
  compare("  per event", "processor us", done, (each) => (1e6 * each.processor) / each.events, headline);
  compare("  per operation", "processor us", done, (each) => (1e6 * each.processor) / each.operations, headline);
  compare("  completed operations", "in all", done, (each) => each.operations);
  compare("  faults with an effect", "in all", done, (each) => each.faults);
}

/** What sizes a job in CI: counted seeds, so with aimed runs. */
function rates({ sides, folder, seeds }: Bench): void {
  for (const name of ["kv", "crdt-maps", "membership", "balancer", "stack"]) {
    const done = sides.map((side) => campaign(side, [name, "--seeds", `${12 * seeds}`, "--base", "bench"], folder));
    const what = `\`campaign ${name} --seeds ${12 * seeds} --workers 1\``;
    compare(what, "runs per processor s", done, (each) => each.runs / each.processor, headline);
  }
}

function timed({ sides, folder, seconds }: Bench): void {
  for (const glob of ["txn*", "ranges*", "sql*"]) {
    const words = [glob, "--all", "--seeds", "10000", "--base", "bench", "--time-limit", `${seconds}s`];
    const done = sides.map((side) => campaign(side, words, folder));
    compare(`${glob} for ${seconds} s on one worker`, "runs", done, ({ runs }) => runs);
    for (const what of ["operations", "faults"] as const) {
      const name = what === "faults" ? "faults with an effect" : "completed operations";
      compare(`  ${name}`, "in all", done, (each) => each[what]);
      const print = what === "operations" ? headline : row;
      compare(`  ${name} of \`${glob}\``, "per processor s", done, (each) => each[what] / each.processor, print);
    }
  }
}

/** The default scenarios that all sides have. */
function scenarios({ sides, folder, seeds }: Bench): void {
  for (const name of sides.map(defaultScenarios).reduce((all, some) => all.filter((each) => some.includes(each)))) {
    const done = sides.map((side) => campaign(side, [name, "--seeds", `1..${seeds}`], folder));
    compare(
      `${name}, ${seeds} seeds`,
      "processor ms per operation",
      done,
      (each) => (1000 * each.processor) / each.operations,
    );
  }
}

function start({ sides, folder }: Bench): void {
  const times = sides.map(({ checkout }) => {
    // Bundles the sources, if they have changed.
    timeOf(["npm", "run", "seedbed", "--", "--version"], checkout);
    return timeOf(["npm", "start", "--", "--out", fs.mkdtempSync(path.join(folder, "store-"))], checkout);
  });
  compare("npm start", "s", times, ({ wall }) => wall);
  compare("npm start", "processor s", times, ({ processor }) => processor, headline);
}

function compare<T>(
  name: string,
  unit: string,
  results: readonly T[],
  figureOf: (result: T) => number,
  print = row,
): void {
  const [ours, theirs] = results.map(figureOf) as [number, number?];
  const shown = (value: number): string =>
    Number.isInteger(value) || value > 20 ? value.toFixed(0) : value.toFixed(2);
  print(
    name,
    shown(ours),
    theirs === undefined ? unit : `${unit}: ${(ours / theirs).toFixed(2)} times ${shown(theirs)}`,
  );
}

function campaign({ main }: Side, words: readonly string[], folder: string) {
  const store = fs.mkdtempSync(path.join(folder, "store-"));
  const { processor } = timeOf(
    [process.execPath, main, "campaign", ...words, "--workers", "1", "--out", store],
    folder,
  );
  const done = { processor, runs: 0, events: 0, operations: 0, faults: 0 };
  for (const { line } of new StoredCampaign(store).results()) {
    done.runs++;
    done.events += line.events;
    done.operations += line.operations.ok;
    for (const { effective } of Object.values(line.faults)) done.faults += effective;
  }
  return done;
}

/** Seconds that a command takes, which must succeed. The shell's `times` includes all its descendants. */
function timeOf(command: readonly string[], cwd: string): { wall: number; processor: number } {
  const startMs = performance.now();
  const { status, stdout, stderr } = spawnSync("sh", ["-c", '"$@" >&2 && times', "sh", ...command], {
    cwd,
    encoding: "utf8",
    maxBuffer: 1 << 28,
  });
  if (status !== 0) throw new Error(`${command.join(" ")} ended with ${status}:\n${stderr.slice(-4000)}`);
  const parts = [...stdout.matchAll(/(\d+)m([\d.]+)s/g)].map(
    ([, minutes, rest]) => 60 * Number(minutes) + Number(rest),
  );
  return { wall: (performance.now() - startMs) / 1000, processor: parts.reduce((sum, each) => sum + each) };
}

function defaultScenarios({ main }: Side): readonly string[] {
  const text = execFileSync(process.execPath, [main, "list", "--json"], { encoding: "utf8" });
  const listed: { scenarios: { name: string; default: boolean }[] } = JSON.parse(text);
  return listed.scenarios.filter((scenario) => scenario.default).map(({ name }) => name);
}
