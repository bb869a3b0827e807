/**
 * The storage engines next to native ones, on the disk of the temporary directory. ENGINE_KEYS sets the number of keys,
 * and ENGINES selects contenders, separated by commas.
 */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { buildSync } from "esbuild";
import { install } from "../guests/install.fixture.ts";
import { CONTENDERS } from "./engines/contenders.ts";
import type { Figures } from "./engines/worker.ts";
import { headline } from "./measure.ts";

const FOLDER = path.join(import.meta.dirname, "engines");
const TIMED = ["fill", "overwrite", "cached get", "uncached get", "scan", "reopen"];

/** A bundle runs without the loader, whose memory would count as the engine's. */
function bundleWorker(): string {
  const outfile = path.join(FOLDER, "node_modules", ".cache", "worker.mjs");
  const entryPoints = [path.join(FOLDER, "worker.ts")];
  buildSync({ entryPoints, outfile, bundle: true, packages: "external", platform: "node", format: "esm" });
  return outfile;
}

function measure(worker: string, name: string, keys: number): Figures {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-engines-"));
  try {
    const words = [worker, name, path.join(folder, "store"), `${keys}`];
    return JSON.parse(execFileSync(process.execPath, words, { encoding: "utf8" }));
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

export async function benchEngines(): Promise<void> {
  const keys = Number(process.env["ENGINE_KEYS"] ?? 1_000_000);
  const names = process.env["ENGINES"]?.split(",") ?? Object.keys(CONTENDERS);
  if (!fs.existsSync(path.join(FOLDER, "node_modules", "lmdb"))) install("tests/bench/engines");
  const worker = bundleWorker();
  const results = new Map(names.map((name) => [name, measure(worker, name, keys)]));
  const pairs = [
    ["lsm", "classic-level"],
    ["blink", "classic-level"],
    ["blink", "lmdb"],
  ].filter((pair) => pair.every((name) => results.has(name)));
  const line = (title: string, cells: string[]): void =>
    console.log(`  ${title.padEnd(28)}${cells.map((cell) => cell.padStart(20)).join("")}`);
  const row = (title: string, figureOf: (figures: Figures) => number): void => {
    const ratios = pairs.map(
      ([own, peer]) => `${(figureOf(results.get(own!)!) / figureOf(results.get(peer!)!)).toFixed(2)}x`,
    );
    line(title, [...[...results.values()].map((figures) => figureOf(figures).toFixed(2)), ...ratios]);
  };
  line(`${keys} keys`, [...names, ...pairs.map((pair) => pair.join("/"))]);
  for (const clock of ["cpu", "wall"] as const)
    for (const name of TIMED) {
      const [unit, divisor] = name === "reopen" ? ["ms", 1_000] : ["us", 1];
      row(`${name}, ${clock} ${unit}`, ({ costs }) => costs[name]![clock] / divisor);
    }
  row("p99 of a batch, ms", ({ batchP99Us }) => batchP99Us / 1_000);
  row("size on disk, MB", ({ diskBytes }) => diskBytes / 1e6);
  row("peak resident memory, MB", ({ residentBytesMax }) => residentBytesMax / 1e6);
  const peer = results.get("classic-level");
  if (peer === undefined || !results.has("lsm") || !results.has("blink")) return;
  for (const name of ["fill", "cached get", "uncached get", "scan"]) {
    const theirs = peer.costs[name]!.cpu;
    const [lsm, blink] = ["lsm", "blink"].map((own) => (results.get(own)!.costs[name]!.cpu / theirs).toFixed(2));
    headline(name, `LSM ${lsm}, B-link ${blink}`, `classic-level ${theirs.toFixed(1)} us`);
  }
}
