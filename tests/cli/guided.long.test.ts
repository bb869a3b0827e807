import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import { readRepro } from "../../campaign/failures/repro.ts";
import { inProcess } from "./in-process.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";
import { linesIn } from "./stored.ts";

const CAMPAIGN = ["campaign", "lesson-stale-read", "--strategy", "coverage", "--no-shrink", "--json"];

test("a guided campaign is the same when resumed with other workers, and its failures run again", async () => {
  const cwd = temporaryFolder();
  const words = [...CAMPAIGN, "--base", "b", "--seeds", "50"];
  const { stdout } = await seedbed([...words, "--workers", "1"], { cwd });
  const one = fs.realpathSync(path.join(cwd, ".seedbed/runs/latest"));
  const two = path.join(cwd, "two");
  await inProcess([...words, "--workers", "2", "--max-failures", "3", "--out", two], { cwd });
  expect(linesIn(two).length).toBeLessThan(50);
  await inProcess([...words, "--workers", "2", "--resume", two], { cwd });
  expect(linesIn(two)).toEqual(linesIn(one));

  const { failures } = (JSON.parse(stdout) as CampaignReport).scenarios[0]!;
  const mutation = failures.find(({ seed, repro }) => readRepro(repro!).input.seed !== seed)!;
  expect(mutation.seed).toMatch(/^b\/coverage\/1\/\d+$/);
  const replay = await inProcess(["replay", mutation.repro!], { cwd });
  expect(replay.stdout + replay.stderr).toContain(`digest ${mutation.digest} = recorded`);
  // The second time it starts from the store of the first.
  await inProcess(["campaign", "--last-failed", "--no-shrink"], { cwd });
  const again = await inProcess(["campaign", "--last-failed", "--no-shrink", "--json"], { cwd });
  expect((JSON.parse(again.stdout) as CampaignReport).scenarios[0]!.failures).toMatchObject(
    failures.map(({ seed, digest }) => ({ seed, digest })),
  );
});

test.each([
  [[...CAMPAIGN, "--shard", "0/2"], "each round needs all results"],
  [[...CAMPAIGN, "--queue", "redis://127.0.0.1"], "each round needs all results"],
  [[...CAMPAIGN, "--seeds", "1..5"], "chooses its own seeds"],
  [["run", "kv", "--strategy", "portfolio"], "Give its repro.json"],
])("%j is refused", async (words, reason) => {
  expect(await inProcess(words)).toMatchObject({ code: 64, stderr: expect.stringContaining(reason) });
});

test("--until counts states, misses no seed that nobody asked for, and names those that somebody did", async () => {
  const cwd = temporaryFolder();
  await inProcess(["init"], { cwd });
  const words = ["campaign", "register.scenario.ts", "--until", "new<50", "--workers", "1"];
  const { stdout } = await inProcess([...words, "--json", "--out", "open"], { cwd });
  expect(JSON.parse(stdout)).toMatchObject({ verdict: "held", stopped: "novelty", totals: { runs: 10, notRun: 0 } });
  expect(linesIn(path.join(cwd, "open")).join()).toContain('"states":[[');
  const range = await inProcess([...words, "--seeds", "1..50"], { cwd });
  // The total includes the runs that the campaign adds to cover the settings.
  const [, notRun, total] = /stopped by --until: (\d+) of (5\d) runs were not run/.exec(range.stdout) ?? [];
  expect([range.code, Number(total) - Number(notRun)], range.stdout).toEqual([2, 10]);
});
