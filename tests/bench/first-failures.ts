/**
 * `npm run bench -- first-failures [--against PACKAGE]`: the processor time until a campaign with `--bail` fails, and
 * that of its default shrinking, also against another installed package. README.md has the flags. Needs Linux.
 */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { integerOf } from "../../runtime/command/values.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { builtPackage } from "./built.ts";
import { SYSTEMS } from "./explanations/subjects.ts";
import { median, treeMs } from "./measure.ts";
import { FOLDERS, type Project, projectWith } from "./planted.ts";

type Bug = { readonly id: string; readonly file: string };
type Wish = { readonly base: string; readonly seconds: number; readonly shrinks: boolean };
/** `seconds` is the limit if the bug was not found. */
type Search = { isFound: boolean; seconds: number; runs: number; shrinkSeconds?: number; operations?: number };

const STEPS_SECONDS = [3, 10, 30, 100];

export async function benchFirstFailures(args: string[]): Promise<void> {
  const text = (value: string) => ({ type: "string", default: value }) as const;
  const options = {
    base: text("a"),
    seconds: text("60"),
    shrinkings: text("12"),
    against: text(""),
    package: text(""),
  };
  const { values } = parseArgs({ args, options: { ...options, bug: { type: "string", multiple: true } } });
  const bugs = bugsByHash(values.base).filter(({ id }) => values.bug?.includes(id) ?? true);
  const stray = values.bug?.find((id) => !bugs.some((bug) => bug.id === id));
  if (stray !== undefined) throw new UsageError(`--bug: there is no bug ${stray}.`);
  const [seconds, shrinkings] = [
    integerOf("--seconds", values.seconds, 1),
    integerOf("--shrinkings", values.shrinkings, 0),
  ];
  const projects = [values.against, values.package || builtPackage()].filter(Boolean).map((each) => projectWith(each));
  const sides = projects.length === 1 ? ["this"] : ["other", "this"];

  const columns = ["seconds (runs)", "shrinking (operations left)"];
  console.log(`| bug | ${columns.flatMap((column) => sides.map((side) => `${side}: ${column}`)).join(" | ")} |`);
  const rows: Search[][] = [];
  for (const bug of bugs) {
    const wish = { base: values.base, seconds, shrinks: rows.filter(isShrunk).length < shrinkings };
    const row: Search[] = [];
    for (const project of projects) row.push(await search(project, bug, wish));
    rows.push(row);
    const found = row.map((it) => `${it.isFound ? it.seconds.toFixed(1) : "missed"} (${it.runs})`);
    const shrunk = row.map((it) =>
      it.shrinkSeconds === undefined ? "" : `${it.shrinkSeconds.toFixed(1)} (${it.operations})`,
    );
    console.log(`| ${[bug.id, ...found, ...shrunk].join(" | ")} |`);
  }
  printGrowth(
    rows.map((row) => row.at(-1)!),
    seconds,
  );
  if (projects.length > 1) printComparison(rows);
}

function isShrunk(row: Search[]): boolean {
  return row.every(({ operations }) => operations !== undefined);
}

function printGrowth(searches: readonly Search[], secondsMax: number): void {
  const found = searches.filter(({ isFound }) => isFound);
  for (const limit of [...STEPS_SECONDS.filter((step) => step < secondsMax), secondsMax])
    console.log(`within ${limit} s: ${found.filter(({ seconds }) => seconds <= limit).length} of ${searches.length}`);
  console.log(`within 200 runs: ${found.filter(({ runs }) => runs <= 200).length} of ${searches.length}`);
}

function printComparison(rows: Search[][]): void {
  const count = (all: Search[][], has: (it: Search) => boolean): string =>
    [1, 0].map((side) => all.filter((row) => has(row[side]!)).length).join(" against ");
  const logs = rows.filter((row) => row.every((it) => it.isFound)).map(([x, y]) => Math.log(y!.seconds / x!.seconds));
  const shrunk = rows.filter(isShrunk);
  const medianOf = (side: number): number => median(shrunk.map((row) => row[side]!.shrinkSeconds!));
  console.log(`found, of ${rows.length}: ${count(rows, (it) => it.isFound)}`);
  console.log(`time to the first failure: ${Math.exp(logs.reduce((x, y) => x + y, 0) / logs.length).toFixed(2)}`);
  if (shrunk.length === 0) return;
  console.log(`at most ten operations, of ${shrunk.length}: ${count(shrunk, (it) => it.operations! <= 10)}`);
  console.log(`median time of shrinking: ${(medianOf(1) / medianOf(0)).toFixed(2)}`);
}

/** In this order, any beginning of the list is a fair sample. */
function bugsByHash(base: string): Bug[] {
  const all = SYSTEMS.flatMap(({ scenario = "", bugs }) => {
    const file = path.relative("tests/bench", scenario);
    return FOLDERS.includes(file.split("/")[0]!) ? Object.keys(bugs).map((id) => ({ id, file })) : [];
  });
  const hashOf = ({ id }: Bug): string => createHash("sha256").update(`${base} ${id}`).digest("hex");
  return all.sort((x, y) => (hashOf(x) < hashOf(y) ? -1 : 1));
}

async function search({ folder, main }: Project, { id, file }: Bug, { base, seconds, shrinks }: Wish): Promise<Search> {
  const out = path.join(folder, "out");
  fs.rmSync(out, { recursive: true, force: true });
  const flags = [
    ..."--seeds=unlimited --time-limit=24h --run-timeout=10m --workers=1 --bail".split(" "),
    `--base=${base}`,
    "--out",
    out,
  ];
  const command = [main, "campaign", file, ...flags, ...(shrinks ? [] : ["--no-shrink"])];
  const child = spawn(process.execPath, command, { cwd: folder, env: { ...process.env, BUG: id }, stdio: "ignore" });
  let [total, searched] = [0, 0];
  // The report is written before shrinking begins.
  for (; (child.exitCode ?? child.signalCode) === null; await sleep(100)) {
    total = Math.max(total, treeMs(child.pid!) / 1000);
    if (!fs.existsSync(path.join(out, "report.json"))) searched = total;
    if (searched > seconds && !child.killed) child.kill("SIGINT");
  }
  const runs = fs.readFileSync(path.join(out, "results.jsonl"), "utf8").split("\n").length - 1;
  if (child.killed || child.exitCode !== 1) return { isFound: false, seconds, runs };
  if (!shrinks) return { isFound: true, seconds: searched, runs };
  const failure = path.join(
    out,
    "failures",
    fs.readdirSync(path.join(out, "failures")).find((name) => isFailure(out, name))!,
  );
  const smallest = ["shrunk.json", "repro.json"].map((name) => path.join(failure, name)).find(fs.existsSync)!;
  const operations = JSON.parse(fs.readFileSync(smallest, "utf8")).input.workload.length;
  return { isFound: true, seconds: searched, runs, shrinkSeconds: total - searched, operations };
}

/** An unknown run has a folder too. */
function isFailure(out: string, name: string): boolean {
  return JSON.parse(fs.readFileSync(path.join(out, "failures", name, "repro.json"), "utf8")).verdict === "failed";
}
