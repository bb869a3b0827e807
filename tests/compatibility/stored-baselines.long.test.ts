/** A user's baseline of 0.8.0 still compares: each of its seeds is drawn as that release drew it. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { importCompiled, inProcess } from "../cli/in-process.ts";
import { temporaryFolder } from "../cli/seedbed.ts";

const cwd = temporaryFolder();
fs.cpSync(path.join(import.meta.dirname, "fixtures/b7a66d2d"), cwd, { recursive: true });

const COMPARING = "--seeds 1..4 -j 1 --run-timeout 5m --cost-limit 1.25";

test("a campaign of a user's scenario compares all seeds, with a note", async () => {
  const line = `campaign correct.scenario.mjs#queue ${COMPARING} --baseline workloads.baseline.json`;
  const { code, stdout } = await inProcess(line.split(" "), { cwd });
  expect(stdout).toContain("(10 seeds)");
  expect(stdout).toContain("its seeds ran as in the release that saved it");
  expect(code).toBe(0);
});

test("a baseline of the core is not compared, until the printed command has renewed it", async () => {
  const line = `campaign crdt-sets --no-monitors --no-validate ${COMPARING} --baseline core.baseline.json`;
  const refused = await inProcess(line.split(" "), { cwd });
  expect(refused.stdout).toContain("crdt-sets was not compared: the baseline is from Seedbed 0.");
  expect(refused.code).toBe(2);

  const [, renewal] = /To renew it: .*? (campaign .*\.json)/.exec(refused.stdout);
  expect(renewal).toBe(
    "campaign crdt-sets --seeds 1..24 --no-monitors --no-validate --save-baseline core.baseline.json",
  );
  expect((await inProcess(`${renewal} -j 1 --run-timeout 5m`.split(" "), { cwd })).code).toBe(0);
  const compared = await inProcess(line.split(" "), { cwd });
  expect(compared.stdout).toContain("(24 seeds)");
  expect(compared.code).toBe(0);
});

test("every seed of a user's baseline has its recorded input", async () => {
  const file = path.join(cwd, "correct.scenario.mjs");
  const { readBaselineFile, samplesIn } = await importCompiled("campaign/costs/baseline-file.js");
  const { baselineRunMaker } = await importCompiled("campaign/costs/pairs.js");
  const { scenarios } = readBaselineFile(path.join(cwd, "workloads.baseline.json"));
  const changed = [];
  for (const saved of scenarios) {
    expect(saved.seeds.length).toBeGreaterThanOrEqual(10);
    const draw = await baselineRunMaker({ name: saved.name, file }, saved, { settings: {}, kinds: null });
    for (const sample of samplesIn(saved)) if (draw(sample) === null) changed.push(`${saved.name} ${sample.seed}`);
  }
  expect(scenarios.length).toBeGreaterThanOrEqual(4);
  expect(changed).toEqual([]);
});
