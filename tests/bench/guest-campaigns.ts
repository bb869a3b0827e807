/**
 * What campaigns of unmodified programs achieve per processor second, and the processor time until their first result,
 * relative to another checkout. Each argument names a scenario as `campaign` does, with its packages installed. The two
 * checkouts run at the same time, so that a busy machine slows both alike. An earlier campaign of one seed fills the
 * caches. It needs Linux.
 */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { parseArgs } from "node:util";
import type { RunLine } from "../../campaign/store/run-line.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { repository } from "../docs/pages.ts";
import { row, treeMs } from "./measure.ts";

type Measured = { readonly firstMs: number; readonly allMs: number; readonly faults: number; readonly ok: number };

const POLL_MS = 50;

export async function benchGuestCampaigns(args: string[]): Promise<void> {
  const options = { against: { type: "string" }, seeds: { type: "string" }, workers: { type: "string" } } as const;
  const { values, positionals: scenarios } = parseArgs({ args, options, allowPositionals: true });
  const { against, seeds = "30", workers = "2" } = values;
  if (against === undefined || scenarios.length === 0)
    throw new UsageError("guest-campaigns needs --against DIR, and at least one scenario");
  const checkouts = [repository, path.resolve(against)];
  for (const scenario of scenarios) {
    for (const checkout of checkouts) await measure(checkout, scenario, ["--seeds", "1", "--workers", "1"]);
    const flags = ["--seeds", seeds, "--workers", workers];
    const [own, other] = (await Promise.all(checkouts.map((it) => measure(it, scenario, flags)))) as [
      Measured,
      Measured,
    ];
    const compare = (name: string, of: (measured: Measured) => number): void =>
      row(
        `${path.basename(scenario)}: ${name}`,
        (of(own) / of(other)).toFixed(2),
        `${of(own).toFixed(2)} against ${of(other).toFixed(2)}`,
      );
    compare("effective faults a second", ({ faults, allMs }) => (1e3 * faults) / allMs);
    compare("successful operations a second", ({ ok, allMs }) => (1e3 * ok) / allMs);
    compare("seconds to the first result", ({ firstMs }) => firstMs / 1e3);
    compare("seconds in all", ({ allMs }) => allMs / 1e3);
  }
}

async function measure(checkout: string, scenario: string, flags: readonly string[]): Promise<Measured> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  const results = path.join(folder, "out", "results.jsonl");
  const program = ["runtime/boot.mjs", "cli/main.ts"].map((name) => path.join(checkout, name));
  const words = ["campaign", scenario, ...flags, "--base", "bench", "--no-shrink", "--out", `${folder}/out`];
  // The shell outlives the campaign, so that its processor time can be read at the end.
  const shell = spawn("sh", ["-c", '"$@" >&2; echo; read _', "sh", process.execPath, ...program, ...words], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  let isOver = false;
  shell.stdout.once("data", () => (isOver = true));
  try {
    while (!isOver && !fs.statSync(results, { throwIfNoEntry: false })?.size) await setTimeout(POLL_MS);
    const firstMs = treeMs(shell.pid!);
    while (!isOver) await setTimeout(POLL_MS);
    if (!fs.existsSync(results)) throw new UsageError(`${scenario} has no results in ${checkout}`);
    const texts = fs.readFileSync(results, "utf8").trim().split("\n");
    const lines = texts.map((text) => JSON.parse(text.slice(text.indexOf("{"))) as RunLine);
    const faults = lines.flatMap((line) => Object.values(line.faults)).reduce((sum, it) => sum + it.effective, 0);
    const ok = lines.reduce((sum, { operations }) => sum + operations.ok, 0);
    return { firstMs, allMs: treeMs(shell.pid!), faults, ok };
  } finally {
    shell.stdin.end();
    fs.rmSync(folder, { recursive: true, force: true });
  }
}
