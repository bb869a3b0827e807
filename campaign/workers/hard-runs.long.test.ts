/** Runs with hard histories wait for the others, and get their usual verdict even if the campaign stops first. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Executor } from "./executor.ts";
import { HardRuns } from "./hard-runs.ts";
import { jobOf } from "./job.ts";

const SCENARIO = `
import { invalidVerdict, unknownVerdict, validVerdict } from "seedbed";
import { uniqueIds } from "seedbed/workloads";
function check({ settings, stepsMax }) {
  if (!settings.isHard) return validVerdict("hard", 1);
  return stepsMax < 1_000_000 ? unknownVerdict("hard", 1, "out of steps") : invalidVerdict("hard", 1, ["wrong"]);
}
const other = ({ settings }) => (settings.isWrong ? invalidVerdict("other", 1, ["wrong"]) : validVerdict("other", 1));
const settings = {
  isHard: { kind: "boolean", about: "whether the check needs many steps" },
  isWrong: { kind: "boolean", truePerMillion: 0, about: "whether another check fails" },
};
const participant = (host) => ({ generate: () => host.random.uint32() });
const checks = [{ name: "hard", check }, { name: "other", check: other }];
export const hard = { ...uniqueIds({ name: "hard", calls: 3, participant, settings }), checks };`;

/** In the order of their results, each run's number and the checks that it violates. The first hard result stops them. */
async function resultsOf(runs) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-hard-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const scenario = { name: "hard", file: path.join(folder, "hard.scenario.mjs") };
  fs.writeFileSync(scenario.file, SCENARIO);
  const tasks = runs.map((settings, id) => ({
    job: { id, ...jobOf({ scenario }, { seed: `${id}`, settings: { ...settings, hasFaults: false } }) },
  }));
  const executor = new Executor();
  const results = [];
  await executor.runRounds({ workers: 1, sentMax: 1, hardRuns: new HardRuns() }, [tasks], ({ job }, { summary }) => {
    const violated = summary.properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name);
    results.push(`${job.id} ${violated.sort().join() || summary.verdict}`);
    if (job.input.settings.isHard) executor.dropWaiting();
  });
  return results;
}

test("three wait, a fourth does not, and none is dropped", async () => {
  const runs = [true, false, true, true, true, false].map((isHard) => ({ isHard }));
  expect(await resultsOf(runs)).toEqual(["1 held", "4 hard", "0 hard", "2 hard", "3 hard"]);
});

test("a run that has already failed does not wait, and is checked in full", async () => {
  expect(await resultsOf([{ isHard: true, isWrong: true }, { isHard: false }])).toEqual(["0 hard,other"]);
});
