/** Measures the processor time that a campaign needs for its first failure. Needs Linux. */
import { spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Bug } from "../../scenarios/bug.ts";

export const SEEDBED = ["runtime/boot.mjs", "cli/main.ts"];

type Search = {
  readonly id: string;
  readonly scenarios: readonly string[];
  readonly base: string;
  readonly secondsMax: number;
  /** Returns false if the failure in this repro file does not count. */
  readonly confirms?: (repro: string) => boolean;
};
type Found = { readonly seconds: number | null; readonly what: string };

/** Orders bugs by the SHA-256 of their ids, which nobody chooses. */
export function byHash(x: Bug, y: Bug): number {
  const hashOf = ({ id }: Bug): string => createHash("sha256").update(id).digest("hex");
  return hashOf(x) < hashOf(y) ? -1 : 1;
}

/** Runs a campaign of the sources in `copy` until its first failure, or until it has used `secondsMax`. */
export async function search(copy: string, { id, scenarios, base, secondsMax, confirms }: Search): Promise<Found> {
  const out = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-out-"));
  const flags = "--seeds unlimited --time-limit 1h --bail --no-shrink --workers 1".split(" ");
  const command = [...SEEDBED, "campaign", ...scenarios, ...flags, "--out", out, "--base", `${base}-${id}`];
  // The shell outlives the campaign, and so keeps the processor time of all its processes.
  const script = '"$@" >/dev/null 2>&1; echo $?; read line';
  const shell = spawn("sh", ["-c", script, "sh", process.execPath, ...command], { cwd: copy });
  let [exitCode, seconds] = ["", 0];
  shell.stdout.on("data", (data) => (exitCode += data));
  for (let hasEnded = false; !hasEnded && seconds < secondsMax; await sleep(250)) {
    hasEnded = exitCode !== "";
    seconds = Math.max(
      seconds,
      treeOf(shell.pid!).reduce((sum, each) => sum + each.seconds, 0),
    );
  }
  spawnSync("sh", [
    "-c",
    `kill -9 ${treeOf(shell.pid!)
      .map(({ pid }) => pid)
      .join(" ")}`,
  ]);
  if (!fs.existsSync(path.join(out, "results.jsonl"))) {
    const why = exitCode === "" ? `did not start in ${secondsMax} s` : `exited with ${exitCode.trim()}`;
    throw new Error(`${id}: the campaign ${why}, and has no results`);
  }
  const lines = fs.readFileSync(path.join(out, "results.jsonl"), "utf8").trim().split("\n");
  const failed = lines.find((line) => line.includes('"verdict":"failed"'));
  const run = failed && JSON.parse(failed.slice(failed.indexOf("{")));
  const isFound = run && seconds < secondsMax;
  const isConfirmed = isFound && (confirms?.(path.resolve(out, run.repro)) ?? true);
  fs.rmSync(out, { recursive: true, force: true, maxRetries: 5 });
  const property = `${run?.properties[0]?.name ?? ""}${isFound && !isConfirmed ? ", also without the bug" : ""}`;
  return { seconds: isConfirmed ? seconds : null, what: `(${lines.length} runs) ${property}` };
}

/** A process and its descendants. `seconds` is user and system time, with that of children that have ended. */
function treeOf(root: number): { readonly pid: number; readonly seconds: number }[] {
  const processes = fs.readdirSync("/proc").flatMap((name) => {
    try {
      const fields = fs
        .readFileSync(`/proc/${Number(name)}/stat`, "utf8")
        .split(") ")
        .at(-1)!
        .split(" ")
        .map(Number);
      return { pid: Number(name), parent: fields[1], seconds: fields.slice(11, 15).reduce((x, y) => x + y) / 100 };
    } catch {
      return []; // not a process, or one that has just ended
    }
  });
  const tree = processes.filter(({ pid }) => pid === root);
  for (const { pid } of tree) tree.push(...processes.filter(({ parent }) => parent === pid));
  return tree;
}
