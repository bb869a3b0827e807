/** The baselines of 0.8.0 still compare: each of their seeds is drawn as that release drew it. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { importCompiled, inProcess } from "../cli/in-process.ts";
import { temporaryFolder } from "../cli/seedbed.ts";

const cwd = temporaryFolder();
fs.cpSync(path.join(import.meta.dirname, "fixtures/b7a66d2d"), cwd, { recursive: true });

test.each([
  ["correct.scenario.mjs#queue", "workloads.baseline.json", 10],
  ["crdt-sets --no-monitors --no-validate", "core.baseline.json", 24],
])("a campaign of %s compares all seeds of %s, with a note", async (words, baseline, seeds) => {
  const line = `campaign ${words} --seeds 1..4 -j 1 --run-timeout 5m --baseline ${baseline} --cost-limit 1.25`;
  const { code, stdout } = await inProcess(line.split(" "), { cwd });
  expect(stdout).toContain(`(${seeds} seeds)`);
  expect(stdout).toContain("its seeds ran as in the release that saved it");
  expect(code).toBe(0);
});

test.each([
  ["workloads.baseline.json", path.join(cwd, "correct.scenario.mjs")],
  ["core.baseline.json", null],
])("every seed of %s has its recorded input", async (baseline, file) => {
  const { readBaselineFile, samplesIn } = await importCompiled("campaign/costs/baseline-file.js");
  const { drawer } = await importCompiled("campaign/costs/pairs.js");
  const { scenarios } = readBaselineFile(path.join(cwd, baseline));
  const changed = [];
  for (const saved of scenarios) {
    expect(saved.seeds.length).toBeGreaterThanOrEqual(10);
    const draw = await drawer({ name: saved.name, file }, saved, { settings: {}, kinds: null });
    for (const sample of samplesIn(saved)) if (draw(sample) === null) changed.push(`${saved.name} ${sample.seed}`);
  }
  expect(scenarios.length).toBeGreaterThanOrEqual(4);
  expect(changed).toEqual([]);
});
