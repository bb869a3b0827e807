/**
 * `npm run bench:search -- <checkout> [--screen-only]`: the processor time that default campaigns need for hard
 * catalogued bugs, here and in a checkout of an earlier commit (docs/reference/benchmarks.md).
 *
 * A screening in that checkout ranks the bugs by the seeds that they need; the ten hardest are measured on other seeds.
 * The checkout's results are kept in its .seedbed/, so a second call measures only this one.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import { toolRoot } from "../../runtime/version.ts";
import { BUGS } from "../../scenarios/bugs.ts";
import type { Request } from "./search-hunt.ts";

type Start = { readonly caught: boolean; readonly seeds: number; readonly cpuMs: number };

const BUGS_COUNT = 10;
const CPU_MS_MAX = 30_000;
const SCREENING = { base: "screen", starts: 2, seedsMax: 80, cpuMsMax: CPU_MS_MAX, easySeedsMax: 15 };
const MEASURING = { base: "measure", starts: 5, seedsMax: 1_000_000, cpuMsMax: CPU_MS_MAX, easySeedsMax: 0 };

const { values, positionals } = parseArgs({ allowPositionals: true, options: { "screen-only": { type: "boolean" } } });
if (positionals.length !== 1) throw new Error("Name a checkout of the earlier commit, after `npm ci` in it.");
const earlier = path.resolve(positionals[0]!);

function search(root: string, request: Request): readonly Start[] {
  console.error(`${request.id}: ${request.base} in ${root}`);
  const script = path.join(toolRoot(), "tests/bench/search-hunt.ts");
  const args = ["--import", "tsx", script, JSON.stringify(request)];
  return JSON.parse(execFileSync(process.execPath, args, { cwd: root, encoding: "utf8" })) as Start[];
}

function searchEarlier(request: Request): readonly Start[] {
  const file = path.join(earlier, ".seedbed", "search", `${request.id}-${request.base}.json`);
  if (!fs.existsSync(file)) {
    const starts = search(earlier, request);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, JSON.stringify(starts));
  }
  return JSON.parse(fs.readFileSync(file, "utf8")) as Start[];
}

const mean = (numbers: readonly number[]): number => numbers.reduce((sum, n) => sum + n, 0) / numbers.length;
const meanSeeds = (starts: readonly Start[]): number => mean(starts.map(({ seeds }) => seeds));
/** A start that found nothing counts with the whole budget. */
const meanSeconds = (starts: readonly Start[]): number =>
  mean(starts.map(({ cpuMs }) => Math.min(cpuMs, CPU_MS_MAX))) / 1000;
const cell = (starts: readonly Start[]): string =>
  `${starts.filter(({ caught }) => caught).length} of ${starts.length}, ${meanSeeds(starts).toFixed(0)} seeds, ${meanSeconds(starts).toFixed(1)} s`;

// The bug of a rule was used to develop that rule.
const ranked = BUGS.filter(({ difficulty, rule }) => difficulty !== "easy" && rule === undefined)
  .map(({ id }) => ({ id, starts: searchEarlier({ id, ...SCREENING }) }))
  .filter(({ starts }) => starts.length > 0)
  .sort((x, y) => meanSeeds(y.starts) - meanSeeds(x.starts));
console.log(`Screening: ${ranked.map(({ id, starts }) => `${id} ${meanSeeds(starts)}`).join(", ")}\n`);

if (values["screen-only"] !== true) {
  console.log("| bug | earlier | here | ratio |\n|---|---|---|---|");
  const ratios: number[] = [];
  for (const { id } of ranked) {
    if (ratios.length === BUGS_COUNT) break;
    const before = searchEarlier({ id, ...MEASURING });
    if (!before.some(({ caught }) => caught)) continue;
    const after = search(toolRoot(), { id, ...MEASURING });
    ratios.push(meanSeconds(after) / meanSeconds(before));
    console.log(`| ${id} | ${cell(before)} | ${cell(after)} | ${ratios.at(-1)!.toFixed(2)} |`);
  }
  console.log(`\nGeometric mean of the ratios: ${Math.exp(mean(ratios.map(Math.log))).toFixed(2)}`);
}
