/** The names of the files and folders in a campaign's store (docs/reference/store.md). */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import type { RunName } from "../runs/run-name.ts";
import { isMiscased } from "../../runtime/files/platform.ts";

/** Files in the folder of a campaign. */
export const CAMPAIGN_FILES = {
  config: "campaign.json",
  results: "results.jsonl",
  report: "report.json",
  baseline: "baseline.json",
  junit: "junit.xml",
  page: "report.html",
} as const;

/** The files in the folder of a failed or unknown run. */
export const FAILURE_FILES = {
  repro: "repro.json",
  shrunk: "shrunk.json",
  history: "history.jsonl",
  verdict: "verdict.json",
  trace: "trace.jsonl",
  page: "report.html",
  shrunkPage: "shrunk.html",
} as const;

/** Returns the path of the file in which `explain` writes every step of a repro's run. */
export function storyFileOf(repro: string): string {
  return `${repro.replace(/\.json$/, "")}.story.txt`;
}

export const FAILURES_FOLDER = "failures";
export const COVERAGE_FOLDER = "coverage";

/**
 * Maximum length of the seed's part of a folder name. Most file systems allow 255 bytes, and the scenario's name and a
 * suffix need some of them.
 */
const SEED_NAME_MAX = 120;

/** Where the campaign in `folder` keeps the files of a failure. */
export function failureFolderIn(folder: string, { scenario, seed, corpusId, origin }: RunName): string {
  const corpus = corpusId === undefined ? "" : `@corpus-${corpusId.slice(0, 8)}`;
  const failures = path.join(folder, FAILURES_FOLDER);
  const name = `${scenario}-${seedName(seed)}${corpus}${origin === "baseline" ? "@baseline" : ""}`;
  // Use a name with a hash where necessary: Windows rejects some names, and both Windows and macOS ignore case.
  const other = path.join(failures, `${name.replaceAll("*", "_")}~${hashOf(name)}`);
  const isRefused = process.platform === "win32" && /\*|\.$/.test(name);
  const isTaken = isMiscased(path.join(failures, name), failures);
  return isRefused || isTaken || fs.existsSync(other) ? other : path.join(failures, name);
}

/**
 * Returns the seed, percent-encoded for a folder name. A long or ill-formed seed is truncated, and gets a hash as its
 * suffix.
 */
export function seedName(seed: string): string {
  // Replace lone surrogates, which JSON can hold but which cannot be percent-encoded.
  const wellFormed = Buffer.from(seed, "utf8").toString("utf8");
  const name = encodeURIComponent(wellFormed);
  if (name.length <= SEED_NAME_MAX && wellFormed === seed) return name;
  return `${name.slice(0, SEED_NAME_MAX - 20).replace(/%[0-9A-F]?$/, "")}~${hashOf(seed)}`;
}

function hashOf(text: string): string {
  return createHash("sha256").update(JSON.stringify(text)).digest("hex").slice(0, 16);
}
