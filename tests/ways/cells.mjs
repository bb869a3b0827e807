// The cells of one row. What must fail is taken from the system's own evidence (witness.cjs), never from a report.
import assert from "node:assert/strict";
import * as fs from "node:fs";
import * as path from "node:path";
import { CHECK_FLAGS, expectCode, INPUT_FLAGS, only, prepare } from "./preparation.mjs";
import { campaign, wayOf } from "./ways.mjs";

/** So many runs get the bug. */
const FAILING_RUNS = 3;
const COMMANDS = { shrink, explain, keep };

export function cellsOf(row) {
  // The library and `merge` shrink nothing, and an entry of the corpus has its own runs.
  const isFoundByMerge = row.bug === "baseline" && row.shard === "plain";
  const shrinks = row.shrink !== false && row.via !== "library" && !isFoundByMerge && row.bug !== "entry";
  const hasMemory = row.watch || row["last-failed"];
  const campaigns = [row.known ? "known" : "correct", "bug", shrinks && "shrunk", hasMemory && "fixed"];
  return [...campaigns.filter(Boolean), "replay", row.command];
}

/** `decide(name, cell)` resolves to the result of the function `cell`, or to undefined if that throws. */
export async function runRow(project, row, decide) {
  const places = await prepare(project, row);
  const way = wayOf(project, row);
  // `--last-failed` needs an earlier campaign.
  const earlier = { ...only(row, [...CHECK_FLAGS, ...INPUT_FLAGS, "baseline"]), seeds: "24", base: "x/aimed" };
  const first = row["last-failed"] ? wayOf(project, earlier) : way;
  const plant = (bug) => project.plant(row, { bug, knownBug: row.known ? [...places.known, places.baseline[0]] : [] });

  plant([]);
  await decide(cellsOf(row)[0], async () => expectHeld(project, row, await first(false)));
  const own = project.tags("ran").filter((tag) => !Object.values(places).flat().includes(tag));
  const planted = (places[row.bug] ?? own).filter((tag) => !project.tags("known").includes(tag)).slice(-FAILING_RUNS);

  plant(planted);
  const failure = await decide("bug", async () => {
    if (row["last-failed"]) await first(true);
    return expectFound(project, row, planted, await way(true));
  });
  if (failure === undefined) return;
  if (cellsOf(row).includes("shrunk")) await decide("shrunk", () => expectShrunk(project, failure));
  if (cellsOf(row).includes("fixed")) {
    plant([]);
    await decide("fixed", async () => expectFixed(project, row, planted, await way(false)));
    await project.endProcesses();
    plant(planted);
  }
  await decide("replay", () => replay(project, failure));
  await decide(row.command, () => COMMANDS[row.command](project, failure, row));
}

function expectHeld(project, row, result) {
  for (const each of result.shards ?? []) expectCode(each, 0);
  // A guided search has no seeds for a baseline, and must say so instead of passing.
  const lacksSeeds = row.strategy === "coverage" && Boolean(row["save-baseline"]);
  expectCode(result, lacksSeeds ? 2 : 0);
  if (lacksSeeds) assert.match(result.output, /guided runs are not seeds/);
  const lines = project.linesIn(result.folder);
  assert(lines.length > 0 && project.tags("ran").length > 0, "Nothing ran.");
  for (const { seed, verdict, known } of lines) assert(verdict === "held" || known, `The seed ${seed} is ${verdict}.`);
  const lost = project
    .tags("known")
    .filter((tag) => !lines.some((line) => shows(line, { property: "known-bug", tag })));
  assert(lost.length === 0, `No result shows the known failure for the tags ${lost}.`);
}

function expectFixed(project, row, planted, result) {
  // The last failures alone are too few for a baseline, and the campaign says so.
  if (row["last-failed"] && /--save-baseline wrote nothing/.test(result.output)) expectCode(result, 2);
  else expectHeld(project, row, result);
  const repeated = project.tags("ran").filter((tag) => planted.includes(tag));
  assert(repeated.length > 0, "No run that had failed was repeated.");
}

/** The first of the scenario's observers that the flags leave on. */
function propertyOf(row) {
  if (row.validate === "all") return "specification";
  return row.monitors === false ? "received-reply" : "sent-reply";
}

function shows(line, { property, tag }) {
  return line.properties.some(({ name, reason }) => name === property && reason.includes(tag));
}

/** Returns one of the failures, which lists them `all`. */
function expectFound(project, row, planted, result) {
  const property = propertyOf(row);
  const failed = project.tags("failed").filter((tag) => planted.includes(tag));
  assert(failed.length > 0, `No run reached the bug: ${result.output.slice(-450)}`);
  expectCode(result, 1);
  const lines = project.linesIn(result.folder).filter(({ verdict }) => verdict !== "held");
  const lost = failed.filter((tag) => !lines.some((line) => shows(line, { property, tag })));
  // A campaign that has enough failures may abandon the runs in progress.
  const failuresMax = Number(row.bail ?? row["max-failures"] ?? Infinity);
  const open = lines.filter(({ known }) => known === undefined);
  assert(lost.length === 0 || open.length >= failuresMax, `No result shows ${property} for the tags ${lost}.`);

  const failures = open.map((line) => {
    const tag = failed.find((each) => shows(line, { property, tag: each }));
    assert(tag !== undefined, `The seed ${line.seed} is ${line.verdict} without the bug: ${line.reason}`);
    assert(line.repro !== null, `The seed ${line.seed} has no repro.`);
    expectRepro(project.json(line.repro), { property, tag });
    return { property, tag, repro: line.repro, digest: line.digest };
  });
  assert(failures.length > 0, "Every failure was excused.");
  return { ...failures.sort((x, y) => x.tag - y.tag)[0], all: failures };
}

function expectRepro(repro, { property, tag }) {
  assert.deepEqual({ property: repro.property, tag: repro.input.settings.tag }, { property, tag });
}

/** The bug needs no fault. */
function expectSmaller(repro, failure) {
  expectRepro(repro, failure);
  assert.deepEqual(repro.input.plan.faults, [], "The shrunk run still has faults.");
}

function expectShrunk(project, { all }) {
  const fileOf = ({ repro }) => project.at(path.dirname(repro), "shrunk.json");
  const shrunk = all.filter((failure) => fs.existsSync(fileOf(failure)));
  assert(shrunk.length > 0, "The campaign has shrunk no failure.");
  for (const failure of shrunk) expectSmaller(project.json(fileOf(failure)), failure);
}

/** Runs a command with none of the row's flags, because the repro must have all that it needs. */
async function failAgain(project, { tag }, words) {
  project.clearEvidence();
  const result = await project.seedbed(words).ended;
  expectCode(result, 1);
  assert(project.tags("failed").includes(tag), "The command did not reach the bug.");
  return result.output;
}

async function replay(project, failure) {
  const result = JSON.parse(await failAgain(project, failure, ["replay", failure.repro, "--json"]));
  assert.equal(result.digest, failure.digest);
  assert(shows(result, failure), `The replay does not show ${failure.property}.`);
}

async function shrink(project, failure) {
  const flags = ["--out", "smaller.json", "--shrink-attempts", "40", "--workers", "1"];
  const output = await failAgain(project, failure, ["shrink", failure.repro, ...flags]);
  assert(fs.existsSync(project.at("smaller.json")), output);
  expectSmaller(project.json("smaller.json"), failure);
}

async function explain(project, failure) {
  const output = await failAgain(project, failure, ["explain", failure.repro, "--no-shrink", "--workers", "1"]);
  assert(output.includes(`${failure.property} fails`) && output.includes(failure.tag), output);
  assert(!output.includes("depends on its exact timing"), `The bug needs no particular timing: ${output}`);
}

/** The entry must fail a later campaign whose own seed holds. */
async function keep(project, failure, row) {
  fs.rmSync(project.at("corpus"), { recursive: true, force: true });
  expectCode(await project.seedbed(["keep", failure.repro]).ended, 0);
  const result = await campaign(project, { ...only(row, CHECK_FLAGS), seeds: "1", base: "later" });
  expectCode(result, 1);
  const entry = project.linesIn(result.folder).find(({ isCorpus }) => isCorpus);
  assert(shows(entry, failure) && result.output.includes("fails as recorded"), result.output);
}
