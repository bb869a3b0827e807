/**
 * Notices a weaker search by counting failures within a fixed number of events. tests/README.md says how to renew it.
 */
import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { committed, planted } from "./planted.fixture.ts";

/** For each family of patterns, bugs that need it, each with its system. */
const FAMILIES = {
  crashes: { "compaction-not-durable": "primary-backup", "no-wait-after-boot": "lease" },
  "partitions and failovers": { "read-without-quorum": "raft", "promoted-before-ack": "primary-backup" },
  "late and repeated messages": { "late-grant-counted": "lease", "stale-release": "lease" },
  "lost replies": { "snapshot-drops-sessions": "raft", "timeout-means-no": "seats" },
};
const EVENTS_OF_EACH_BUG = 700_000;
const SHARE_MIN = 2 / 3;

async function failuresOf(family, base) {
  let failures = 0;
  for (const [bug, system] of Object.entries(FAMILIES[family])) {
    const scenario = await planted(system, bug);
    for (let number = 0, events = 0; events < EVENTS_OF_EACH_BUG; number++) {
      const result = await run(scenario, { seed: `${base}-${bug}/${number}` });
      events += Math.max(1, result.events);
      if (result.verdict === "failed") failures++;
    }
  }
  return failures;
}

test.each(Object.keys(FAMILIES))("the bugs that need %s fail about as often as before", async (family) => {
  const first = await failuresOf(family, "first");
  const least = SHARE_MIN * committed("rates.json", family, first);
  // One base alone can be unlucky.
  expect(first > least ? first : await failuresOf(family, "second")).toBeGreaterThan(least);
});
