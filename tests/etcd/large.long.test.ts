/** Revisions give the order away, so a long history of many clients needs no search. */
import { expect, test } from "vitest";
import { loadScenario } from "../../campaign/catalog.ts";
import { readEvidence } from "../../checkers/etcd/evidence.ts";
import { checkOrder } from "../../checkers/etcd/order.ts";
import { execute } from "../../run/execute.ts";
import type { PlannedOperation } from "../../run/scenario.ts";

const OPERATIONS = 10_200;
/** Of the processor; several times what it takes. */
const BUDGET_US = 5_000_000;

function operationOf(i: number): PlannedOperation {
  const [key, value] = [`k${i % 5}`, `v${i}`];
  const swap = {
    compare: [{ target: "MOD", key, near: 0 }],
    success: [{ request_put: { key, value } }],
    failure: [{ request_range: { key } }],
  };
  const kinds = [
    { f: "kv/put", value: { key, value } },
    { f: "kv/range", value: { key: "k", range_end: "l" } },
    { f: "kv/txn", value: swap },
  ];
  return { process: i % 8, afterUs: 0, ...kinds[i % kinds.length]! };
}

test("10,000 operations are decided from clients alone, and one wrong answer among them is found", async () => {
  const scenario = await loadScenario({ name: "kv-txn", file: null });
  const workload = Array.from({ length: OPERATIONS }, (_, i) => operationOf(i));
  const limits = {
    eventsPerTurn: 1_000,
    pendingMax: 1_000,
    uncommittedBytesMax: 1_073_741_824,
    snapshotThresholdEntries: 1_000,
  };
  const settings = {
    ...limits,
    nodes: 1,
    clients: 8,
    hasFaults: false,
    latencyUs: 200,
    isOnDisk: false,
    chaosUs: 30_000_000,
  };
  const { result, history } = await execute(scenario, { seed: "large", settings, workload }, { hasMonitors: false });
  expect(result.verdict).toBe("held");
  const before = process.cpuUsage();
  const evidence = readEvidence(history);
  const { judged, ...rest } = checkOrder(evidence);
  expect(process.cpuUsage(before).user).toBeLessThan(BUDGET_US);
  expect(rest).toEqual({ violations: [], skipped: 0 });
  expect(judged).toBeGreaterThan(10_000);
  const read = evidence.answers.slice(5_000).find(({ method }) => method === "kv/range");
  const answers = evidence.answers.map((answer) =>
    answer === read ? { ...answer, answered: { ...answer.answered, count: 4 } } : answer,
  );
  expect(checkOrder({ ...evidence, answers }).violations).toHaveLength(1);
});
