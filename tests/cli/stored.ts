/** What is in the store of a campaign, without what differs from one execution to the next. */
import * as fs from "node:fs";
import * as path from "node:path";
import { readLines } from "../../campaign/store/store.ts";

/** Every file below a folder of failures. */
export function failuresIn(folder: string): { readonly [file: string]: string } {
  const failures = path.join(folder, "failures");
  const files = fs.readdirSync(failures, { recursive: true }) as string[];
  const texts = files
    .sort()
    .filter((file) => fs.statSync(path.join(failures, file)).isFile())
    .map((file) => [file, fs.readFileSync(path.join(failures, file), "utf8")]);
  return Object.fromEntries(texts) as { readonly [file: string]: string };
}

/** Results without times, and paths without the folder. */
export function linesIn(folder: string): readonly string[] {
  const { lines } = readLines(path.join(folder, "results.jsonl"), () => {});
  return lines.map((line) => JSON.stringify({ ...line, wallMs: 0 }).replaceAll(folder, "")).sort();
}

const TIMES = new Set(["wallMs", "wallMsMedian", "eventsPerSecond", "virtualSecondsPerSecond", "workers"]);

export function reportIn(folder: string): unknown {
  const text = fs
    .readFileSync(path.join(folder, "report.json"), "utf8")
    .replaceAll(folder, "")
    // A command names the folder from where the campaign ran.
    .replace(/(?<= replay )\S*(?=\/failures\/)/g, "");
  return JSON.parse(text, (name, value: unknown) => (TIMES.has(name) || name === "residentMbPeak" ? 0 : value));
}
