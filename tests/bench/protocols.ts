/**
 * `npm run bench -- protocols`: how often default campaigns fail on the textbook bugs of the three systems in
 * protocols/. Its flags are `--bug ID`, `--base`, `--seeds`, and `--correct` for the systems without a bug. Needs Linux.
 */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { integerOf } from "../../runtime/command/values.ts";
import { UsageError } from "../../runtime/errors.ts";
import { builtMain, builtPackage } from "./built.ts";
import { treeMs } from "./measure.ts";

const BUGS = {
  raft: [
    "vote-not-persisted",
    "stale-reply-counted",
    "truncate-on-duplicate",
    "read-without-quorum",
    "snapshot-drops-sessions",
  ],
  "primary-backup": [
    "read-not-forwarded",
    "promoted-before-ack",
    "transfer-drops-sessions",
    "old-transfer-installed",
    "ack-before-sync",
    "compaction-not-durable",
  ],
  lease: [
    "lease-from-reply",
    "no-wait-after-boot",
    "grant-before-sync",
    "stale-release",
    "reply-counted-twice",
    "late-grant-counted",
  ],
};

export async function benchProtocols(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      bug: { type: "string", multiple: true },
      base: { type: "string", multiple: true, default: ["a", "b", "c"] },
      seeds: { type: "string", default: "60" },
      correct: { type: "boolean", default: false },
    },
  });
  const seeds = integerOf("--seeds", values.seeds, 1);
  const cases = Object.entries(BUGS).flatMap(([system, bugs]) =>
    (values.correct ? ["correct"] : bugs).map((bug) => ({ system, bug })),
  );
  const stray = values.bug?.find((id) => !cases.some(({ bug }) => bug === id));
  if (stray !== undefined) throw new UsageError(`no bug ${stray} (bugs are ${cases.map(({ bug }) => bug).join(", ")})`);
  const folder = path.join(builtPackage(), "protocols");
  fs.cpSync(new URL("protocols", import.meta.url), folder, { recursive: true });

  console.log("| system | bug | failures for each base | per 100 runs | per processor second | unknown |");
  const rows: Counts[][] = [];
  for (const { system, bug } of cases.filter(({ bug }) => values.bug?.includes(bug) ?? true)) {
    const row: Counts[] = [];
    for (const base of values.base)
      row.push(await campaign(folder, bug, [`${system}.scenario.mjs`, `--seeds=${seeds}`, `--base=${base}`]));
    const sum = (field: keyof Counts): number => row.reduce((total, each) => total + each[field], 0);
    const rates = [((100 * sum("failed")) / sum("runs")).toFixed(1), (sum("failed") / sum("seconds")).toFixed(2)];
    console.log(
      `| ${[system, bug, row.map(({ failed }) => failed).join(", "), ...rates, sum("unknown")].join(" | ")} |`,
    );
    rows.push(row);
  }
  const found = values.base.map((_, i) => rows.filter((row) => row[i]!.failed > 0).length);
  console.log(`${found.join(", ")} of ${rows.length} failed in ${seeds} seeds`);
}

type Counts = { readonly [field in "runs" | "failed" | "unknown" | "seconds"]: number };

async function campaign(folder: string, bug: string, args: readonly string[]): Promise<Counts> {
  const out = path.join(folder, "out");
  fs.rmSync(out, { recursive: true, force: true });
  const command = [builtMain(), "campaign", ...args, "--workers=1", "--no-shrink", "--out", out];
  const child = spawn(process.execPath, command, { cwd: folder, env: { ...process.env, BUG: bug }, stdio: "ignore" });
  let seconds = 0;
  // A campaign does not wait for its workers, so their time must be read while they run.
  for (; (child.exitCode ?? child.signalCode) === null; await sleep(25))
    seconds = Math.max(seconds, treeMs(child.pid!) / 1000);
  if (child.exitCode === null || child.exitCode > 2)
    throw new Error(`${bug}: the campaign ended with ${child.exitCode ?? child.signalCode}`);
  const lines = fs.readFileSync(path.join(out, "results.jsonl"), "utf8").trim().split("\n");
  const verdicts = lines.map((line) => JSON.parse(line.slice(line.indexOf("{"))).verdict);
  const count = (wanted: string): number => verdicts.filter((verdict) => verdict === wanted).length;
  return { runs: lines.length, failed: count("failed"), unknown: count("unknown"), seconds };
}
