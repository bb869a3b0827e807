/**
 * Seeds in which a directed scenario demanded what it does not promise, or judged nothing; what was wrong is drawn, so
 * the seed is run whole.
 */
import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { resolveInput } from "../../run/resolve.ts";
import type { Scenario } from "../../run/scenario.ts";
import { kvDeafLeader, kvMuteLeader } from "./one-way.ts";
import { kvTransfers } from "./transfers.ts";

test.each<[string, Scenario, string, string]>([
  ["a session outlasts a client that only reads for long", kvTransfers, "harvest/426", "operations-complete"],
  ["asked to hand over to itself, a leader hands over to another", kvTransfers, "harvest/588", "hands-over"],
  ["somebody writes late in the cut", kvMuteLeader, "harvest/192", "replaces-the-leader"],
])("%s", async (_what, scenario, seed, property) => {
  const { result } = await execute(scenario, { seed });
  expect(result.properties.find(({ name }) => name === property)?.verdict).toBe("valid");
});

test.each([kvDeafLeader, kvMuteLeader])("no process of $name reads twice in a row", (scenario) => {
  for (let i = 0; i < 3; i += 1) {
    const { workload } = resolveInput(scenario, { seed: `writes/${i}` });
    const last = new Map<number, string>();
    const repeated = workload.filter(({ process, f }) => {
      const before = last.get(process);
      last.set(process, f);
      return before === "get" && f === "get";
    });
    expect(repeated).toEqual([]);
  }
});
