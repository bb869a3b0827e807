// The baseline and the corpus that a row begins with. Each file is made once, and shared by the rows that it fits.
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { campaign } from "./ways.mjs";

export const CHECK_FLAGS = ["monitors", "design-rules", "validate", "run-timeout"];
export const INPUT_FLAGS = ["set", "plan", "nemesis", "strategy"];
const CORPUS = "corpus/echo.jsonl";

const made = new Map();

/** The flags of a plain campaign that shares these with the row. */
export function only(row, names) {
  return { ...Object.fromEntries(names.map((name) => [name, row[name] ?? null])), workers: "1", shrink: false };
}

export function expectCode({ code, output }, expected) {
  assert(code === expected, `The exit code is ${code} instead of ${expected}: ${output.slice(-450)}`);
}

/** Returns the tags of the runs in the baseline, in the ordinary entry and in the known one. */
export async function prepare(project, row) {
  const tags = { baseline: [], entry: [], known: [] };
  const entries = [];
  if (row.baseline) {
    const strategy = row.strategy === "coverage" ? null : row.strategy;
    const baseline = await shared(project, makeBaseline, { ...only(row, INPUT_FLAGS), strategy });
    fs.writeFileSync(project.at(row.baseline), baseline.text);
    tags.baseline = baseline.tags;
  }
  if (row.bug === "entry") {
    entries.push(await shared(project, makeEntry, { ...only(row, CHECK_FLAGS), seeds: "201..201" }));
    tags.entry = entries.at(-1).tags;
  }
  if (row.known) {
    entries.push(await shared(project, makeEntry, { ...only(row, ["known", "design-rules"]), seeds: "301..301" }));
    tags.known = entries.at(-1).tags;
  }
  fs.mkdirSync(project.at("corpus"), { recursive: true });
  for (const { text } of entries) fs.appendFileSync(project.at(CORPUS), text);
  return tags;
}

async function shared(project, make, flags) {
  const key = JSON.stringify(flags);
  if (!made.has(key)) {
    const file = project.at(await make(project, flags));
    made.set(key, { text: fs.readFileSync(file, "utf8"), tags: project.tags("ran") });
    fs.rmSync(file);
  }
  return made.get(key);
}

async function makeBaseline(project, flags) {
  project.plant(flags, {});
  expectCode(await campaign(project, { ...flags, seeds: "101..116", "save-baseline": "baseline.json" }), 0);
  return "baseline.json";
}

async function makeEntry(project, flags) {
  project.plant(flags, flags.known ? { knownBug: "all" } : { bug: "all" });
  const result = await campaign(project, flags);
  expectCode(result, 1);
  const [{ repro }] = project.linesIn(result.folder);
  expectCode(await project.seedbed(["keep", repro, ...(flags.known ? ["--known=tolerated"] : [])]).ended, 0);
  return CORPUS;
}
