/** Ready workloads reach a torn append, a reader that is cut off, and an interrupted recovery. */
import { expect, test } from "vitest";
import { learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { createKvClient, kvServer } from "../systems/kv/index.ts";
import { counter, keyValue, set, transactions, workload } from "./index.ts";
import { leaderCache, logStore } from "./stores.fixture.ts";

/** Executes the runs with these numbers in each of six campaigns. */
async function runsOf(scenario, numbers) {
  const results = [];
  for (const base of "abcdef") for (const i of numbers) results.push(await run(scenario, { seed: `${base}/${i}` }));
  const count = (holds) => results.filter(holds).length;
  return {
    held: count(({ verdict }) => verdict === "held"),
    stale: count(({ properties }) => properties.some((it) => it.name === "linearizable" && it.verdict === "invalid")),
    reaching: (goal) => count(({ happened }) => !happened.leftOut.concat(happened.inapplicable).join().includes(goal)),
  };
}

test.each(["stops", "skips"] as const)("a recovery that keeps a torn tail and %s there fails", async (recovery) => {
  expect((await runsOf(logStore(recovery), [3, 10])).stale).toBeGreaterThanOrEqual(2);
});

test("a recovery that truncates a torn tail holds, and the goal is reached", async () => {
  const { held, reaching } = await runsOf(logStore("truncates"), [3, 10]);
  expect(held).toBe(12);
  expect(reaching("torn append")).toBeGreaterThanOrEqual(4);
});

test("a node that serves its cache while it is cut off fails, and its twin holds", async () => {
  const settings = { hasCutOffReader: true, hasFaults: true };
  const verdictsOf = async (scenario) => {
    const results = [];
    for (const seed of "abcdefgh") results.push(await run(scenario, { seed, settings }));
    return results.map(({ verdict, happened }) => [verdict, !happened.leftOut.join().includes("cut off")].join());
  };
  expect(await verdictsOf(leaderCache({ hasLease: false }))).toContainEqual(expect.stringMatching(/^failed/));
  const correct = await verdictsOf(leaderCache({ hasLease: true }));
  expect(correct).toContain("held,true");
  expect(correct.filter((each) => !each.startsWith("held"))).toEqual([]);
});

const idle = () => null;
const participant = () => ({ read: idle, write: idle, add: idle, transact: (steps) => steps.map(() => []) });
const layout = { server: () => {}, servers: 3, participant, durable: false };
const ofFunctions =
  (...names) =>
  () =>
    Object.fromEntries(names.map((name) => [name, participant()[name]]));

test.each([
  ["keyValue", keyValue({ ...layout, participant: ofFunctions("read", "write") })],
  ["set", set({ ...layout, participant: () => ({ add: idle, read: () => [] }) })],
  ["counter", counter({ ...layout, participant: ofFunctions("read", "add") })],
  ["transactions", transactions({ ...layout, participant: ofFunctions("transact") })],
  ["workload", workload({ ...layout, writes: { write: () => [] }, reads: { read: () => [] } })],
])("in %s, the first client of such a run writes, and the last only reads", async (_, scenario) => {
  const input = { seed: "1", settings: { hasCutOffReader: true } };
  const planned = resolveInput(await learnTiming(scenario), input).workload;
  const writes = (process) =>
    planned.some((it) => it.process === process && /write|add|append/.test(`${it.f} ${JSON.stringify(it.value)}`));
  expect([writes(0), writes(2), planned.some(({ process }) => process === 2)]).toEqual([true, false, true]);
});

test("a single server has no reader that is cut off, and a test without power losses no torn write", () => {
  const { settings } = keyValue({ ...layout, servers: 1, faults: { except: ["kill"] } });
  expect(Object.keys(settings).filter((name) => /CutOff|Torn/.test(name))).toEqual([]);
});

test("a recovery is interrupted at the messages that only a failover has, after the outage has ended", async () => {
  const members = ["n1", "n2", "n3"];
  const store = { members, raftPort: 7000, clientPort: 7001, raft: { transport: "datagrams" } };
  const participant = (host) => {
    const client = createKvClient(host, store);
    const read = async (key) => (await client.invoke({ f: "get", key })).value;
    return { read, write: (key, value) => client.invoke({ f: "put", key, value }) };
  };
  const scenario = keyValue({ server: kvServer(store), servers: 3, participant, durable: members });
  const settings = { hasInterruptedRecovery: true, storm: "restarts", hasFaults: true, runSize: 40 };
  const { plan } = resolveInput(await learnTiming(scenario), { seed: "a/9", settings });
  const faults = plan.faults.filter(({ layer }) => layer === "restarts");
  const outages = faults.filter(({ when }) => when === undefined);
  const triggers = faults.flatMap(({ when }) => when ?? []);
  expect(outages).toHaveLength(1);
  expect(triggers.map(({ name }) => name)).toContain("vote");
  expect(triggers.map(({ name }) => name)).not.toContain("heartbeat");
  expect(new Set(triggers.map(({ afterUs }) => afterUs))).toEqual(new Set([outages[0].atUs + outages[0].forUs]));
});
