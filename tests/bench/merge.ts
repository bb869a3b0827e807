/**
 * `seedbed merge` of the built package as a whole command, in processor time, beside a program that only calls
 * `JSON.parse` on each result. Each of the two shards repeats the result of one run of `kv`. It needs Linux.
 */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { formatLine } from "../../campaign/store/run-line.ts";
import { builtMain } from "./built.ts";
import { headline, treeMs } from "./measure.ts";

const SHARDS = ["1", "2"];
const PARSE_RESULTS = `for (const shard of process.argv.slice(1))
  for (const line of fs.readFileSync(shard + "/results.jsonl", "utf8").split("\\n")) if (line) JSON.parse(line.slice(9));`;

/** Prints the figures. */
export async function benchMerge(main: string = builtMain()): Promise<void> {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bench-"));
  const secondsOf = (...words: string[]): string => {
    const beforeMs = treeMs(process.pid);
    const { status, stderr } = spawnSync(process.execPath, words, { cwd, encoding: "utf8", timeout: 300_000 });
    if (status !== 0) throw new Error(`${words.join(" ")} ended with ${status}: ${stderr}`);
    return ((treeMs(process.pid) - beforeMs) / 1e3).toFixed(2);
  };
  try {
    for (const shard of SHARDS)
      secondsOf(main, "campaign", "kv", "--seeds", "0..1", "--shard", `${shard}/2`, "--workers", "1", "--out", shard);
    for (const runs of [1_200, 12_000]) {
      for (const shard of SHARDS) growShard(path.join(cwd, shard), runs);
      const parsing = secondsOf("-e", PARSE_RESULTS, ...SHARDS);
      const merging = secondsOf(main, "merge", ...SHARDS, "--out", `merged-${runs}`);
      headline(`${runs.toLocaleString("en")} runs`, `${merging} s`, `parsing ${parsing} s`);
    }
  } finally {
    fs.rmSync(cwd, { recursive: true, force: true });
  }
}

/** Makes a shard half of a campaign of this many runs. Consecutive seeds belong to alternate shards. */
function growShard(folder: string, runs: number): void {
  const [configFile, resultsFile] = [path.join(folder, "campaign.json"), path.join(folder, "results.jsonl")];
  const config = JSON.parse(fs.readFileSync(configFile, "utf8"));
  fs.writeFileSync(configFile, JSON.stringify({ ...config, flags: { ...config.flags, seeds: `0..${runs - 1}` } }));
  const first = JSON.parse(fs.readFileSync(resultsFile, "utf8").split("\n", 1)[0]!.slice(9));
  const lines = Array.from({ length: runs / 2 }, (_, i) =>
    formatLine({ ...first, seed: `${Number(first.seed) + 2 * i}` }),
  );
  fs.writeFileSync(resultsFile, lines.join(""));
}
