/** One campaign of the installed package, which ends at the reported bug or when its runs or its processor time are used. */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isKindOf, kindsOfLine } from "../../../campaign/failures/kinds.ts";
import type { RunLine } from "../../../campaign/store/run-line.ts";
import { SCENARIO_PROPERTY, SYSTEM_PROPERTY } from "../../../run/verdict/run-error.ts";
import { plainEnv } from "../../package/pack.ts";
import { treeMs } from "../measure.ts";
import { type Report, reportedKinds, SCENARIO } from "./manifest.ts";

export type Search = {
  readonly seconds: number;
  readonly runs: number;
  readonly held: number;
  readonly unknown: number;
  /** The first run with the reported bug, or null. */
  readonly seed: string | null;
  /** How many runs had each of the other kinds. */
  readonly others: { readonly [kind: string]: number };
};

export type SearchOptions = {
  /** The installed command line, and the project. */
  readonly main: string;
  readonly folder: string;
  readonly base: string;
  readonly budgetSeconds: number;
  readonly runsMax: number;
};

const POLL_MS = 100;
/** More than any budget needs. */
const SEEDS = 5_000;

/** Throws if the campaign ends by itself, or tests nothing. Its store stays in the project's folder `out`. */
export async function search(report: Report, options: SearchOptions): Promise<Search> {
  const { main, folder, base, budgetSeconds, runsMax } = options;
  const flags = ["--workers", "1", "--no-shrink", "--seeds", `${SEEDS}`, "--base", base, "--out", "out", "--quiet"];
  // The budget is processor time, so a busy machine must not end a run.
  const child = spawn(process.execPath, [main, "campaign", SCENARIO, ...flags, "--run-timeout", "10m"], {
    cwd: folder,
    env: { ...plainEnv(), SEEDBED_POSTGRES_BIN: process.env["SEEDBED_POSTGRES_BIN"] ?? "" },
    stdio: ["ignore", "ignore", "pipe"],
  });
  let errors = "";
  child.stderr.on("data", (data) => (errors += data));
  const closed = new Promise((resolve) => child.on("close", resolve));
  const nextLines = follow(path.join(folder, "out", "results.jsonl"));
  const lines: RunLine[] = [];
  let seconds = 0;
  try {
    while (seconds < budgetSeconds) {
      await sleep(POLL_MS);
      const code = child.exitCode ?? child.signalCode;
      // A campaign stops by itself if its package cannot be loaded, and then the summary throws the reason.
      if (code === 1) summarize(report, [...lines, ...nextLines()], seconds);
      if (code !== null) throw new Error(`the campaign ended with ${code}: ${errors.trim()}`);
      seconds = Math.max(seconds, treeMs(child.pid!) / 1000);
      for (const line of nextLines()) {
        lines.push(line);
        if (reportedKinds(report, line).length > 0 || lines.length >= runsMax) return summarize(report, lines, seconds);
      }
    }
    return summarize(report, lines, seconds);
  } finally {
    child.kill("SIGTERM");
    await closed;
  }
}

/** Throws unless some run has tested the package: a miss or a pass needs that evidence. */
export function summarize(
  report: Pick<Report, "kinds" | "evidence">,
  lines: readonly RunLine[],
  seconds: number,
): Search {
  if (!lines.some(isTest)) {
    const reason = lines[0]?.reason ?? lines[0]?.properties[0]?.reason ?? "no run ended within the budget";
    throw new Error(`none of ${lines.length} runs tested the package: ${reason}`);
  }
  const others: { [kind: string]: number } = {};
  for (const line of lines)
    for (const kind of kindsOfLine(line))
      if (!reportedKinds(report, line).includes(kind)) others[kind] = (others[kind] ?? 0) + 1;
  const count = (wanted: RunLine["verdict"]): number => lines.filter(({ verdict }) => verdict === wanted).length;
  const seed = lines.find((line) => reportedKinds(report, line).length > 0)?.seed ?? null;
  return { seconds, runs: lines.length, held: count("held"), unknown: count("unknown"), seed, others };
}

/** A package that cannot be loaded fails every run, before any operation succeeds. */
function isTest(line: RunLine): boolean {
  const isBroken = kindsOfLine(line).some(
    (kind) => isKindOf(kind, SCENARIO_PROPERTY) || isKindOf(kind, SYSTEM_PROPERTY),
  );
  return line.verdict !== "unknown" && line.operations.ok > 0 && !isBroken;
}

/** Each call returns the complete lines that the file has gained. */
function follow(file: string): () => RunLine[] {
  let [size, count] = [0, 0];
  return () => {
    const before = size;
    size = fs.statSync(file, { throwIfNoEntry: false })?.size ?? 0;
    if (size === before) return [];
    const texts = fs.readFileSync(file, "utf8").split("\n").slice(count, -1);
    count += texts.length;
    return texts.map((text) => JSON.parse(text.slice(text.indexOf(" "))));
  };
}
