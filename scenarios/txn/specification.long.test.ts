/** Runs of transactions are behaviours of Commit and Ranges, and stop being so when a step is missing. */
import { expect, it } from "vitest";
import { loadScenario } from "../../campaign/catalog.ts";
import { run } from "../../run/execute.ts";
import type { Specification } from "../../run/scenario.ts";

const txn = await loadScenario({ name: "txn", file: null });
const [ranges] = txn.specification!.also!;

/** Validates seeds until each of `actions` has occurred or a run mismatches. */
async function validateUntil(specification: Specification, actions: readonly string[]) {
  const missing = new Set(actions);
  for (let i = 0; i < 30; i++) {
    const scenario = { ...txn, specification: { ...specification, also: [] } };
    const found = (await run(scenario, { seed: `specification/${i}` }, { isValidating: true })).specification!;
    for (const action of missing) if (found.matched[action]! > 0) missing.delete(action);
    if (found.verdict !== "valid" || missing.size === 0) return found;
  }
  throw new Error(`No run had ${[...missing].join(", ")}.`);
}

function without(specification: Specification, event: string): Specification {
  const observe: Specification["observe"] = (control, context, tell) =>
    specification.observe(control, context, (observation) => {
      if (observation.event !== event) tell(observation);
    });
  return { ...specification, observe };
}

it("commits, splits and merges are steps that the specifications allow", async () => {
  const commit = await validateUntil(txn.specification!, ["CommitRecord", "Advance", "Push", "RemoveRecord"]);
  expect(commit).toMatchObject({ module: "Commit", verdict: "valid" });
  expect(await validateUntil(ranges!, ["Split", "Merge", "Release"])).toMatchObject({ verdict: "valid" });
});

it("a later timestamp without a refresh, and a merge or thaw without a freeze, are mismatches", async () => {
  const unrefreshed = await validateUntil(without(txn.specification!, "Refresh"), ["Refresh"]);
  expect(["Advance", "CommitInOnePhase"]).toContain(unrefreshed.mismatch!.action);
  const unfrozen = await validateUntil(without(ranges!, "Freeze"), ["Freeze"]);
  expect(["Merge", "Thaw"]).toContain(unfrozen.mismatch!.action);
});
