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
const settings = { isHard: { kind: "boolean", about: "whether the check needs many steps" } };
const participant = (host) => ({ generate: () => host.random.uint32() });
export const hard = { ...uniqueIds({ name: "hard", calls: 3, participant, settings }), checks: [{ name: "hard", check }] };`;

test("three wait, a fourth does not, and none is dropped", async () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-hard-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  const scenario = { name: "hard", file: path.join(folder, "hard.scenario.mjs") };
  fs.writeFileSync(scenario.file, SCENARIO);
  const tasks = [true, false, true, true, true, false].map((isHard, id) => ({
    job: { id, ...jobOf({ scenario }, { seed: `${id}`, settings: { isHard, hasFaults: false } }) },
  }));
  const executor = new Executor();
  const results = [];
  await executor.runRounds({ workers: 1, sentMax: 1, hardRuns: new HardRuns() }, [tasks], ({ job }, result) => {
    results.push(`${job.id} ${result.summary?.verdict ?? result.message}`);
    if (job.input.settings.isHard) executor.dropWaiting();
  });
  expect(results).toEqual(["1 held", "4 failed", "0 failed", "2 failed", "3 failed"]);
}, 120_000);
