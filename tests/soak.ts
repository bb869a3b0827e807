/**
 * `npm run soak`: the tests' sweeps at full size, and fresh runs of all scenarios that should hold (tests/README.md).
 */
import { spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import { globSync } from "tinyglobby";
import type { CampaignReport } from "../campaign/summary/campaign-report.ts";
import { type RunLine, readLines } from "../campaign/store/run-line.ts";
import { integerOf, millisecondsOf } from "../runtime/command/values.ts";
import { EXIT, UsageError, worstExit } from "../runtime/command/errors.ts";
import { ownProgram } from "../runtime/processes/spawn.ts";
import { LISTED } from "../scenarios/index.ts";
import { install } from "./guests/install.fixture.ts";

/** Every scenario gets these runs. Their median time, which leaves out the cold run, is taken as its cost. */
const FIRST_RUNS = 3;
/**
 * A run of this scenario with 1,000 nodes takes minutes, and more than a worker's memory. It therefore has a campaign of
 * its own, with the smallest size and a fixed share of the runs.
 */
const LARGE = { name: "membership-large", flags: ["--set", "nodes=100"], share: 0.002 } as const;
const TEXT = { type: "string" } as const;

function sweeps(pattern: RegExp): number {
  const files = globSync("**/*.test.ts", { ignore: "**/node_modules/**" }).filter(
    (file) => pattern.test(file) && /\/sweep\.ts";/.test(fs.readFileSync(file, "utf8")),
  );
  console.log(`soak: ${files.length} test files with sweeps`);
  if (files.length === 0) return EXIT.nothingMatched;
  const env = { ...process.env, SEEDBED_SOAK: "1" };
  return spawnSync("npx", ["vitest", "run", ...files], { env, stdio: "inherit" }).status ?? EXIT.interrupted;
}

type Size = { readonly runs: number; readonly limitMs: number };

/** The scenarios that the campaign of `.ci/run` has just tested with fresh seeds. Another shard may have that step. */
function testedBefore(): ReadonlySet<string> {
  const folder = process.env["SEEDBED_TEST_CAMPAIGN"];
  if (!folder || !fs.existsSync(folder)) return new Set();
  const { lines } = readLines(path.join(folder, "results.jsonl"), console.error, ({ isCorpus }) => !isCorpus);
  return new Set(lines.map(({ scenario }) => scenario));
}

function campaigns(pattern: RegExp, { runs, limitMs }: Size, base: string): number {
  const tested = testedBefore();
  const listed = LISTED.filter(({ name }) => !name.startsWith("lesson-") && !tested.has(name) && pattern.test(name));
  const runnable = listed.filter(({ variable }) => variable === undefined || process.env[variable]);
  if (runnable.some(({ packages }) => packages))
    for (const each of ["scenarios/guests/programs", "servers/postgres/emulator"]) install(each);
  // This folder has no corpus, so all runs are fresh.
  const cwd = path.resolve(".seedbed", "soak", base);
  fs.rmSync(cwd, { recursive: true, force: true });
  fs.mkdirSync(cwd, { recursive: true });
  console.log(`soak: base ${base}; paths are relative to ${cwd}`);
  const endMs = performance.now() + limitMs;
  const codes: number[] = [];
  let lines: readonly RunLine[] = [];

  const campaign = (names: readonly string[], seeds: number, shareOfTime: number): void => {
    const ms = Math.floor((endMs - performance.now()) * shareOfTime);
    if (names.length === 0 || seeds <= 0 || ms <= 0 || codes.includes(EXIT.interrupted)) return;
    const out = `${base}-${codes.length}`;
    const flags = `--seeds ${seeds} --base ${out} --out ${out} --run-timeout 3m --no-shrink`.split(" ");
    if (names.includes(LARGE.name)) flags.push(...LARGE.flags);
    if (Number.isFinite(ms)) flags.push("--time-limit", `${ms}ms`);
    const words = [...ownProgram("../cli/main", import.meta.url), "campaign", ...names, ...flags];
    const code = spawnSync(process.execPath, words, { cwd, stdio: "inherit" }).status ?? EXIT.interrupted;
    const file = path.join(cwd, out, "results.jsonl");
    if (fs.existsSync(file)) lines = lines.concat(readLines(file, console.error).lines);
    // A campaign is also unknown if it had no time for a scenario, which may have run in an earlier one.
    const report: CampaignReport | false =
      code === EXIT.unknown && JSON.parse(fs.readFileSync(path.join(cwd, out, "report.json"), "utf8"));
    codes.push(
      report && report.stopped === "time" && report.totals.unknown === 0 && !report.vacuous ? EXIT.held : code,
    );
  };
  const timesOf = (name: string): number[] =>
    lines.filter(({ scenario }) => scenario === name).map(({ wallMs }) => wallMs);

  const usual = runnable.map(({ name }) => name).filter((name) => name !== LARGE.name);
  campaign(usual, FIRST_RUNS, 1);
  if (usual.length < runnable.length) campaign([LARGE.name], Math.ceil(runs * LARGE.share), 1 / runnable.length);
  // Scenarios of about equal cost share a campaign. The cheapest come last, and make up for what the time limit cut.
  let rest = usual.flatMap((name) => {
    const ms = timesOf(name).sort((a, b) => a - b)[FIRST_RUNS >> 1];
    return ms ? [{ name, rate: 2 ** -Math.round(Math.log2(ms)) }] : [];
  });
  while (rest.length > 0) {
    const lowest = Math.min(...rest.map(({ rate }) => rate));
    const names = rest.filter(({ rate }) => rate === lowest).map(({ name }) => name);
    const seeds = ((runs - lines.length) * lowest) / rest.reduce((sum, { rate }) => sum + rate, 0);
    campaign(names, names.length === rest.length ? Math.ceil(seeds) : Math.floor(seeds), names.length / rest.length);
    rest = rest.filter(({ rate }) => rate !== lowest);
  }

  for (const each of listed) {
    const times = timesOf(each.name);
    if (!runnable.includes(each)) console.log(`${each.name}: SKIPPED, as ${each.variable} is not set`);
    else if (times.length > 0)
      console.log(`${each.name}: ${times.length} runs in ${Math.round(times.reduce((a, b) => a + b) / 1000)} s`);
    else {
      console.log(`${each.name}: SKIPPED, as the campaign ended early`);
      codes.push(EXIT.unknown);
    }
  }
  const open = lines.filter(({ verdict }) => verdict !== "held");
  for (const { verdict, scenario, seed, repro, reason } of open)
    console.log(`${verdict}: ${scenario} ${seed} ${repro ?? reason ?? ""}`);
  const code = runnable.length === 0 ? EXIT.nothingMatched : worstExit(codes);
  const planned = Math.max(runs, lines.length);
  const scenarios = `${new Set(lines.map(({ scenario }) => scenario)).size} of ${listed.length} scenarios`;
  console.log(
    `soak: ${lines.length} of ${planned} runs, ${scenarios}, ${open.length} failed or unknown; base ${base}, exit ${code}`,
  );
  return code;
}

function partsOfArguments(): (() => number)[] {
  try {
    const { values } = parseArgs({ options: { only: TEXT, runs: TEXT, "time-limit": TEXT, grep: TEXT, base: TEXT } });
    const { only, runs, "time-limit": limit, grep = "", base = randomBytes(4).toString("hex") } = values;
    if (!/^\w[\w-]*$/.test(base)) throw new UsageError("--base may have only letters, digits, _ and -.");
    const pattern = new RegExp(grep);
    const size = {
      runs: integerOf("--runs", runs, 1) ?? 10_000,
      limitMs: limit === undefined ? Infinity : millisecondsOf("--time-limit", limit),
    };
    if (only === undefined) return [() => sweeps(pattern), () => campaigns(pattern, size, base)];
    if (only === "campaign") return [() => campaigns(pattern, size, base)];
    if (only === "sweeps" && (runs ?? limit) === undefined) return [() => sweeps(pattern)];
    throw new UsageError("--only is campaign or sweeps, and sweeps take neither --runs nor --time-limit.");
  } catch (error) {
    console.error(`soak: ${(error as Error).message}`);
    return process.exit(EXIT.usage);
  }
}

process.exitCode = worstExit(partsOfArguments().map((part) => part()));
