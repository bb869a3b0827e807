/**
 * `npm run bench -- protocols`: how often default campaigns fail on the bugs of planted.ts, per processor second, and with
 * `--against` how that compares with another installed package. README.md has the flags. Needs Linux.
 */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { integerOf } from "../../runtime/command/values.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { builtPackage } from "./built.ts";
import { treeMs } from "./measure.ts";
import { PLANTED, type Project, projectWith } from "./planted.ts";

type Case = { readonly file: string; readonly bug: string };
type Limits = { readonly seeds: number; readonly seconds: number };
type Counts = { readonly [field in "runs" | "failed" | "unknown" | "seconds"]: number };
/** `counts` has those of this package, and then those of the other. */
type Row = Case & { readonly counts: readonly Counts[] };

/** What a bug that was not found counts as in a rate. */
const FAILURES_OF_MISS = 0.5;

export async function benchProtocols(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      bug: { type: "string", multiple: true },
      base: { type: "string", multiple: true, default: ["a", "b"] },
      seeds: { type: "string", default: "2000" },
      seconds: { type: "string", default: "35" },
      correct: { type: "boolean", default: false },
      package: { type: "string" },
      against: { type: "string" },
    },
  });
  const seconds = integerOf("--seconds", values.seconds, 1) / values.base.length;
  const limits = { seeds: integerOf("--seeds", values.seeds, 1), seconds };
  const cases = Object.entries(PLANTED).flatMap(([file, bugs]) =>
    (values.correct ? ["correct"] : bugs).map((bug) => ({ file, bug })),
  );
  const stray = values.bug?.find((id) => !cases.some(({ bug }) => bug === id));
  if (stray !== undefined) throw new UsageError(`no bug ${stray} (bugs are ${cases.map(({ bug }) => bug).join(", ")})`);
  const own = values.package ?? builtPackage();
  const other = values.against;
  const projects = [projectWith(own), ...(other ? [projectWith(other)] : [])];

  console.log(`| system | bug | failures in runs (unknown) |${other ? " the other |" : ""}`);
  const rows: Row[] = [];
  for (const each of cases.filter(({ bug }) => values.bug?.includes(bug) ?? true)) {
    // Both packages run at the same time, so that they meet the same load.
    const counts = await Promise.all(projects.map((project) => pooled(project, each, values.base, limits)));
    const cells = counts.map(({ failed, runs, unknown }) => `${failed} in ${runs} (${unknown})`);
    console.log(`| ${[systemOf(each.file), each.bug, ...cells].join(" | ")} |`);
    rows.push({ ...each, counts });
  }
  for (const file of new Set(rows.map((row) => row.file)))
    console.log(`${systemOf(file)}: ${summaryOf(rows.filter((row) => row.file === file))}`);
  console.log(`all: ${summaryOf(rows)}`);
}

function systemOf(file: string): string {
  return path.basename(file).split(".")[0];
}

function summaryOf(rows: readonly Row[]): string {
  const sides = rows[0].counts.map((_, side) => rows.map(({ counts }) => counts[side]));
  const found = sides.map((all) => all.filter(({ failed }) => failed > 0).length).join(" against ");
  const failures = sides.map((all) => totalOf(all).failed).join(" against ");
  const [own, other] = sides.map(meanRate);
  const ratio = other === undefined ? "" : `, which is ${(own / other).toFixed(2)} times the other's`;
  return `${found} of ${rows.length} bugs, ${failures} failures, ${own.toFixed(3)} per processor second${ratio}`;
}

/** The geometric mean of the failures per processor second. */
function meanRate(all: readonly Counts[]): number {
  const logs = all.map(({ failed, seconds }) => Math.log((failed || FAILURES_OF_MISS) / seconds));
  return Math.exp(logs.reduce((x, y) => x + y) / logs.length);
}

function totalOf(all: readonly Counts[]): Counts {
  const sum = (field: keyof Counts): number => all.reduce((total, each) => total + each[field], 0);
  return { runs: sum("runs"), failed: sum("failed"), unknown: sum("unknown"), seconds: sum("seconds") };
}

async function pooled(project: Project, each: Case, bases: readonly string[], limits: Limits): Promise<Counts> {
  const all: Counts[] = [];
  // With one base for all bugs of a system, one expensive seed would count many times.
  for (const base of bases) all.push(await campaign(project, each, `${base}-${each.bug}`, limits));
  return totalOf(all);
}

async function campaign({ folder, main }: Project, { file, bug }: Case, base: string, limits: Limits): Promise<Counts> {
  const out = path.join(folder, "out");
  fs.rmSync(out, { recursive: true, force: true });
  // This limit of failures is never reached. It selects the workers that `--bail` has, which start quickly.
  const counts = [`--seeds=${limits.seeds}`, `--max-failures=${2 * limits.seeds}`];
  const flags = [...counts, `--base=${base}`, "--workers=1", "--no-shrink", "--run-timeout=10m", "--out", out];
  const env = { ...process.env, BUG: bug };
  const child = spawn(process.execPath, [main, "campaign", file, ...flags], { cwd: folder, env, stdio: "ignore" });
  let seconds = 0;
  // A campaign does not wait for its workers, so their time must be read while they run.
  for (; (child.exitCode ?? child.signalCode) === null; await sleep(200)) {
    if (child.killed) continue;
    seconds = Math.max(seconds, treeMs(child.pid!) / 1000);
    if (seconds >= limits.seconds) child.kill("SIGINT");
  }
  if (!child.killed && (child.exitCode === null || child.exitCode > 2))
    throw new Error(`${bug}: the campaign ended with ${child.exitCode ?? child.signalCode}`);
  const lines = fs.readFileSync(path.join(out, "results.jsonl"), "utf8").split("\n").slice(0, -1);
  const verdicts = lines.map((line) => JSON.parse(line.slice(line.indexOf("{"))).verdict);
  const count = (wanted: string): number => verdicts.filter((verdict) => verdict === wanted).length;
  return { runs: lines.length, failed: count("failed"), unknown: count("unknown"), seconds };
}
