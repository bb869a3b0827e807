/**
 * Whether the ready workloads show publicly reported bugs, from the installed package. reports/ has a folder for each.
 * The cache keeps the installations and the latest result of each version, so several commands can fill one table.
 * reports/README.md lists the flags.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { writeRows } from "./page.ts";
import { hashOf, type Installed, installReport, installSeedbed } from "./reports/install.ts";
import { dependenciesOf, type Report, readReport, reportNames, SCENARIO, type Side } from "./reports/manifest.ts";
import { type Search, search } from "./reports/search.ts";

export const REPORT_FLAGS = {
  report: { type: "string", multiple: true },
  only: { type: "string" },
  budget: { type: "string" },
  base: { type: "string" },
  jobs: { type: "string" },
  tarball: { type: "string" },
  cache: { type: "string" },
  stored: { type: "boolean" },
} as const;

export type ReportFlags = {
  readonly report?: readonly string[] | undefined;
  readonly stored?: boolean | undefined;
  readonly write?: boolean | undefined;
} & { readonly [Name in "only" | "budget" | "base" | "jobs" | "tarball" | "cache"]?: string | undefined };

type Outcome = Search | { readonly error: string };
type Stored = { readonly inputs: string; readonly build: string; readonly outcome: Outcome };

const SIDES: readonly Side[] = ["faulty", "fixed"];
const RUNS_MAX = { faulty: Infinity, fixed: 20 };
const KIND_LENGTH_MAX = 70;

/** Resolves to false if a campaign could not run. A miss is a figure, and no error. */
export async function benchReports(flags: ReportFlags, print = (line: string) => console.log(line)): Promise<boolean> {
  const { only, base = "bench", tarball } = flags;
  if (only !== undefined && only !== "faulty" && only !== "fixed") throw new UsageError("--only is faulty or fixed");
  if (tarball !== undefined && !fs.existsSync(tarball)) throw new UsageError(`--tarball: no file ${tarball}`);
  const [budgetSeconds, jobs] = [positive("budget", flags.budget ?? "60"), positive("jobs", flags.jobs ?? "1")];
  const cache = path.resolve(flags.cache ?? path.join(os.homedir(), ".cache", "seedbed", "reports"));
  const results = path.join(cache, "results", encodeURIComponent(base));
  const chosen = [...new Set(flags.report ?? reportNames())].map(readReport);
  const tasks = chosen.flatMap((report) =>
    sidesOf(report).flatMap((side) => ((only ?? side) === side ? { report, side } : [])),
  );
  const measure = async (report: Report, side: Side, { main, build }: Installed): Promise<Outcome> => {
    const outcome = await installReport(cache, report, side)
      .then((folder) => search(report, { main, folder, base, budgetSeconds, runsMax: RUNS_MAX[side] }))
      .catch((error: Error) => ({ error: error.message }));
    const stored: Stored = { inputs: inputsOf(report, side), build, outcome };
    fs.mkdirSync(results, { recursive: true });
    fs.writeFileSync(path.join(results, `${report.name}-${side}.json`), JSON.stringify(stored));
    return outcome;
  };
  const seedbed = flags.stored ? null : await installSeedbed(cache, tarball);
  let isComplete = true;
  const work = async (): Promise<void> => {
    for (let task = tasks.shift(); task !== undefined; task = tasks.shift()) {
      const { report, side } = task;
      const outcome = seedbed ? await measure(report, side, seedbed) : storedOf(results, report, side)?.outcome;
      if (outcome !== undefined && "error" in outcome) isComplete = false;
      print(linesOf(report, side, outcome).join("\n      "));
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  const all = reportNames().map(readReport);
  print(`  ${totalOf(results, all)} The results and stores are in ${cache}.`);
  if (flags.write) writeRows("reports", tableOf(results, all));
  return isComplete;
}

function positive(flag: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new UsageError(`--${flag} must be a positive integer, and is "${text}"`);
  return Number(text);
}

function sidesOf({ fixed }: Report): readonly Side[] {
  return fixed === null ? ["faulty"] : SIDES;
}

function inputsOf(report: Report, side: Side): string {
  return hashOf(JSON.stringify([report.files, report.kinds, report.evidence, dependenciesOf(report, side)]));
}

/** A result counts only while its folder is unchanged. */
function storedOf(results: string, report: Report, side: Side): Stored | undefined {
  const file = path.join(results, `${report.name}-${side}.json`);
  const stored: Stored | undefined = fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : undefined;
  return stored?.inputs === inputsOf(report, side) ? stored : undefined;
}

function versionOf(report: Report, side: Side): string {
  return Object.values(dependenciesOf(report, side))[0]!; // a manifest has at least one
}

function resultOf(side: Side, outcome: Outcome | undefined): string {
  if (outcome === undefined) return "not run";
  if ("error" in outcome) return "error";
  const { seed, seconds, runs, held, unknown } = outcome;
  const spent = `${seconds.toFixed(0)} s and ${runs} ${runs === 1 ? "run" : "runs"}`;
  const open = unknown > 0 ? `, ${unknown} unknown` : "";
  if (seed !== null) return `${side === "faulty" ? "shown" : "the reported kind"} after ${spent}${open}`;
  return side === "faulty" ? `missed in ${spent}${open}` : `held in ${held} of ${runs} runs${open}`;
}

function othersOf(outcome: Outcome | undefined): [kind: string, runs: number][] {
  if (outcome === undefined || "error" in outcome) return [];
  return Object.entries(outcome.others).sort(([, x], [, y]) => y - x);
}

function linesOf(report: Report, side: Side, outcome: Outcome | undefined): string[] {
  const head = `  ${report.name.padEnd(22)}${side.padEnd(8)}${versionOf(report, side).padEnd(15)}${resultOf(side, outcome)}`;
  if (outcome === undefined) return [head];
  if ("error" in outcome) return [head, ...outcome.error.split("\n").slice(0, 8)];
  const notes = [outcome.seed === null ? [] : `seed ${outcome.seed}`, report.fixed === null ? "no fixed version" : []];
  const others = othersOf(outcome).map(([kind, runs]) => `another kind, in ${runs}: ${kind}`);
  return [[head, ...notes.flat()].join("; "), ...others];
}

function totalOf(results: string, all: readonly Report[]): string {
  const faulty = all.flatMap((report) => storedOf(results, report, "faulty") ?? []);
  const searches = faulty.flatMap(({ outcome }) => ("error" in outcome ? [] : outcome));
  const shown = searches.filter(({ seed }) => seed !== null).length;
  const open = all.length > searches.length ? `, and ${all.length - searches.length} have no result` : "";
  const builds = new Set(
    all.flatMap((report) => SIDES.flatMap((side) => storedOf(results, report, side)?.build ?? [])),
  );
  const mixed = builds.size > 1 ? ` The results are from ${builds.size} builds of Seedbed.` : "";
  return `${shown} of ${all.length} bugs were shown${open}.${mixed}`;
}

function tableOf(results: string, all: readonly Report[]): string[][] {
  const cell = (report: Report, side: Side): string => {
    const outcome = storedOf(results, report, side)?.outcome;
    const kinds = othersOf(outcome).map(([kind, runs]) => {
      const short = kind.length > KIND_LENGTH_MAX ? `${kind.slice(0, KIND_LENGTH_MAX)}…` : kind;
      return `\`${short.replaceAll("`", "'")}\` (${runs})`;
    });
    const more = kinds.length > 2 ? ` and ${kinds.length - 2} more` : "";
    const others = kinds.length > 0 ? `; other kinds: ${kinds.slice(0, 2).join(", ")}${more}` : "";
    return `${versionOf(report, side)}: ${resultOf(side, outcome)}${others}`;
  };
  const rows = all.map((report) => [
    report.reference,
    `\`${/ = (\w+)\(/.exec(report.files[SCENARIO]!)?.[1]}\``,
    cell(report, "faulty"),
    report.fixed === null ? "none" : cell(report, "fixed"),
  ]);
  return [["`npm run bench -- reports`", "workload", "faulty version", "fixed version"], ...rows];
}
