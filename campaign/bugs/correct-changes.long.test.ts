/** The checks accept each catalogued correct change. `bugs run --correct` does the same with more seeds. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { CORRECT_CHANGES } from "../../scenarios/correct-changes.ts";
import { load } from "../../scenarios/witness.fixture.ts";
import { sweep } from "../../tests/sweep.ts";
import { overlay, readImporters } from "./overlay.fixture.ts";

const parent = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-correct-"));
const importers = readImporters();

afterAll(() => fs.rmSync(parent, { recursive: true, force: true }));

for (const change of CORRECT_CHANGES) {
  test(`${change.id} holds`, async () => {
    const folder = path.join(parent, change.id);
    overlay(change, folder, importers);
    const { run } = await load(folder, "run/execute.ts");
    const { loadScenario } = await load(folder, "campaign/catalog.ts");
    const scenario = await loadScenario({ name: change.scenario, file: null });
    for (let seed = 0; seed < sweep(2, 20); seed++) {
      const input = { seed: `correct/${seed}` };
      const { properties } = await run(scenario, input);
      expect(properties.filter(({ verdict }) => verdict === "invalid")).toEqual([]);
      expect(properties.some(({ monitor, verdict }) => monitor && verdict === "valid")).toBe(true);
    }
  });
}
