/** Reads by a lease against their specification (tla/specs/raft/RaftLease.tla). */
import { expect, it } from "vitest";
import { run } from "../../run/execute.ts";
import type { Scenario, Specification } from "../../run/scenario.ts";
import type { Observation, PlainValue } from "../../tla/index.ts";
import { kvLateAnswers } from "./lease-reads.ts";

const SEED = "1";

/** The scenario, in which the first leader to read by a lease does so once more, just as its successor takes office. */
function withLastRead(moment: "before" | "after"): Scenario {
  const original: Specification = kvLateAnswers.specification!;
  const observe: Specification["observe"] = (control, context, tell) => {
    const commits = new Map<PlainValue, PlainValue>();
    let reader: PlainValue | undefined;
    let isDone = false;
    original.observe(control, context, (observation) => {
      const [node = 0, index = 0] = observation.args ?? [];
      if (observation.event === "advance-commit") commits.set(node, index);
      if (observation.event === "lease-read") reader ??= node;
      if (observation.event !== "become-leader" || reader === undefined || isDone) return tell(observation);
      isDone = true;
      const read: Observation = { event: "lease-read", args: [reader, reader, -1, commits.get(reader)!], changes: [] };
      for (const each of moment === "before" ? [read, observation] : [observation, read]) tell(each);
    });
  };
  // With these draws, SEED has a second leader after the first read by a lease.
  return { ...kvLateAnswers, drawsIndependently: false, specification: { ...original, observe } };
}

it("a leader may read by its lease until another one is in office", async () => {
  const { specification, verdict } = await run(withLastRead("before"), { seed: SEED }, { isValidating: true });
  expect(verdict).toBe("held");
  expect(specification?.verdict).toBe("valid");
  expect(specification?.matched["LeaseRead"]).toBeGreaterThan(1);
});

it("a read by a lease after that is refused, though no client was told anything stale", async () => {
  const { specification } = await run(withLastRead("after"), { seed: SEED }, { isValidating: true });
  expect(specification?.mismatch).toMatchObject({ step: "lease-read", action: "LeaseRead" });
});
