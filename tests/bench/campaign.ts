/**
 * Seeds a second of `seedbed campaign` over the default scenarios, by the wall clock and on all cores: processes,
 * validation, second executions and the store included.
 *
 * Cold is a short campaign from its start, while the engine still compiles; warm is what a longer one adds to it.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { row } from "./measure.ts";

export const OWN_CHECKOUT: string = path.resolve(import.meta.dirname, "../..");

/** Of each scenario. */
const COLD_SEEDS = 10;
const WARM_SEEDS = 50;

/** `against`: another checkout with its packages installed. It is measured in turns, on the scenarios that both have. */
export async function benchCampaign(against?: string): Promise<void> {
  const checkouts = [OWN_CHECKOUT, ...(against === undefined ? [] : [against])];
  const scenarios = checkouts.map(defaultScenarios).reduce((all, some) => all.filter((name) => some.includes(name)));
  const secondsFor = (seeds: number): number[] => checkouts.map((each) => secondsOfCampaign(each, scenarios, seeds));
  const print = (name: string, seeds: number, seconds: readonly number[]): void => {
    const [ours, theirs] = seconds.map((each) => (seeds * scenarios.length) / each) as [number, number?];
    const note =
      theirs === undefined ? "" : `${(ours / theirs).toFixed(2)} times the ${theirs.toFixed(2)} of ${against}`;
    row(`${name} ${seeds} seeds of ${scenarios.length} scenarios`, `${ours.toFixed(2)} seeds/s`, note);
  };
  // Fills the caches of the compilers.
  secondsFor(1);
  const cold = secondsFor(COLD_SEEDS);
  print("cold: the first", COLD_SEEDS, cold);
  const warm = secondsFor(COLD_SEEDS + WARM_SEEDS).map((seconds, i) => seconds - cold[i]!);
  print("warm: the next", WARM_SEEDS, warm);
}

function seedbed(checkout: string, words: readonly string[]): string {
  return execFileSync("npm", ["run", "-s", "seedbed", "--", ...words], {
    cwd: checkout,
    encoding: "utf8",
    stdio: "pipe",
  });
}

function defaultScenarios(checkout: string): readonly string[] {
  const listed: { scenarios: { name: string; default: boolean }[] } = JSON.parse(seedbed(checkout, ["list", "--json"]));
  return listed.scenarios.filter((scenario) => scenario.default).map(({ name }) => name);
}

function secondsOfCampaign(checkout: string, scenarios: readonly string[], seeds: number): number {
  const startMs = performance.now();
  return withCampaign(checkout, [...scenarios, "--seeds", `1..${seeds}`], () => (performance.now() - startMs) / 1000);
}

/** Runs a campaign that must hold, and shows its store before that is removed. */
export function withCampaign<T>(checkout: string, words: readonly string[], read: (store: string) => T): T {
  const out = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  try {
    const store = path.join(out, "store");
    seedbed(checkout, ["campaign", ...words, "--out", store]);
    return read(store);
  } finally {
    fs.rmSync(out, { recursive: true, force: true });
  }
}
