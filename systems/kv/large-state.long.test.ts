import { expect, test } from "vitest";
import { createKvClient } from "./index.ts";
import { OK, SECOND, STORE, withStore } from "./store.fixture.ts";

test("a server that was down catches up with a large state, whose snapshots fail no write", () => {
  const store = { ...STORE, raft: { snapshotThresholdBytes: 3_000_000 } };
  return withStore(store, async (run, control) => {
    const value = "x".repeat(500_000);
    await control.run(2 * SECOND);
    control.kill("n3");
    const outcomes = await run(async (host) => {
      const client = createKvClient(host, store);
      const outcomes = [];
      for (let i = 0; i < 24; i++) outcomes.push(await client.invoke({ f: "put", key: `k${i}`, value }));
      return outcomes;
    });
    expect(outcomes).toEqual(Array(24).fill(OK));
    control.boot("n3");
    await control.run(control.nowUs + 20 * SECOND);
    control.kill("n1");
    control.kill("n2");
    const only = { ...store, members: ["n3"] };
    const outcome = await run((host) => createKvClient(host, only).invoke({ f: "get", key: "k23", isStaleOk: true }));
    expect(outcome.value === value).toBe(true);
  });
});
