/** The sizes of runs: which seeds get which, what a size scales, and how a test sets it. */
import { expect, test } from "vitest";
import { learnTiming, run } from "../run/execute.ts";
import { resolveInput } from "../run/resolve.ts";
import { rpc } from "../systems/kit/rpc.ts";
import { counter, election, keyValue, lock, set, workload } from "./index.ts";

const api = rpc(7000, ["add", "get"]);
const model = { initial: () => ({ n: 0 }), add: (state, k) => (state.n += k), get: (state) => state.n };

function total(fields, { hangsEach = Infinity, leaseUs = 0 } = {}) {
  const server = (host) => {
    const state = { n: 0, gets: 0 };
    host.timers.after(leaseUs, () => {});
    api.serve(host, {
      add: (k) => (state.n += k),
      get: () => (++state.gets % hangsEach ? state.n : new Promise(() => {})),
    });
  };
  const calls = { writes: { add: () => [1] }, reads: { get: () => [] } };
  return workload({ server, participant: (host) => api.client(host, "n1"), model, ...calls, ...fields });
}

/** Without a storm, only small runs have a reserve of calls for catching up, which is not counted. */
async function inputsOf(scenario, count, settings = {}) {
  const learned = await learnTiming(scenario);
  return Array.from({ length: count }, (_, i) => {
    const input = resolveInput(learned, { seed: `a/${i}`, settings: { storm: "none", ...settings } });
    return { ...input.settings, calls: input.workload.filter(({ afterUs }) => afterUs !== 200_000).length };
  });
}

const sum = (inputs) => inputs.reduce((all, { calls }) => all + calls, 0);

test("a campaign begins with small runs, and keeps long ones with load", async () => {
  const inputs = await inputsOf(total({}), 150);
  const [small, full] = [7, 100].map((size) => inputs.filter(({ runSize }) => runSize === size));
  expect(inputs.slice(0, 2).map(({ runSize }) => runSize)).toEqual([7, 7]);
  expect(Math.max(...small.map(({ calls }) => calls))).toBeLessThan(90);
  expect(Math.max(...small.map(({ chaosUs }) => chaosUs))).toBeLessThan(Math.min(...full.map((it) => it.chaosUs)) / 2);
  expect(small.length).toBeGreaterThan(2 * full.length);
  expect(sum(full) / sum(inputs)).toBeGreaterThan(0.4);
  expect(full.some(({ loadFactor }) => loadFactor > 1)).toBe(true);
});

test("a small run outlasts the longest timeout", async () => {
  const [{ runSize, chaosUs }] = await inputsOf(total({}, { leaseUs: 5_000_000 }), 1);
  expect(runSize).toBe(7);
  expect(chaosUs).toBeGreaterThanOrEqual(7_500_000);
});

test("a given plan, a declared chaos phase and a bulk keep their length", async () => {
  const learned = await learnTiming(total({}));
  expect(resolveInput(learned, { seed: "a/0", plan: { format: 1, faults: [] } }).settings.runSize).toBe(100);
  const settings = { chaosUs: { kind: "choice", of: [9_000_000], about: "length" } };
  expect(await inputsOf(total({ settings }), 1)).toMatchObject([{ runSize: 7, chaosUs: 9_000_000 }]);
  const bulky = set({ participant: () => ({ add() {}, read: () => [] }) });
  expect(await inputsOf(bulky, 1, { hasBulk: true })).toMatchObject([{ runSize: 100 }]);
});

test("a small run of a workload that only observes keeps the reads that its floor needs", async () => {
  const observed = election({ overlapUs: 1_000, participant: () => ({ isLeader: () => false }) });
  const inputs = await inputsOf(observed, 8);
  expect(inputs.every(({ runSize }) => runSize < 100)).toBe(true);
  expect(sum(inputs) / 8 / 3).toBeGreaterThan(5);
});

test("a small run of a cache reaches its floor after an outage of the whole chaos phase", async () => {
  const store = rpc(7000, ["read", "write"]);
  const server = (host) => {
    const values = new Map();
    store.serve(host, { read: (key) => values.get(key), write: (key, value) => void values.set(key, value) });
  };
  const participant = (host) => store.client(host, "n1");
  const cache = keyValue({ guarantee: "eventual", server, participant });
  const plan = { format: 1, faults: [{ kind: "loss", perMillion: 1_000_000, atUs: 0, forUs: 40_000_000 }] };
  const input = { seed: "1", plan, settings: { runSize: 5, chaosUs: 30_000_000 } };
  expect((await run(cache, input)).verdict).toBe("held");
});

test("calls sets the size of every run", async () => {
  const counting = counter({ calls: 20, participant: () => ({ add() {}, read: () => 0 }) });
  const locking = lock({ calls: 20, overlapUs: 1_000, participant: () => ({ acquire() {}, release() {} }) });
  for (const scenario of [total({ calls: 20 }), counting, locking])
    expect(sum(await inputsOf(scenario, 20)) / 20 / 3 / 20).toBeCloseTo(1, 0);
  expect(() => total({ calls: 0 })).toThrow(/workload\(\): calls: /);
});

test("the third run of a campaign blames a server for a call that times out", async () => {
  const { properties } = await run(total({}, { hangsEach: 15 }), { seed: "a/2" });
  expect(properties.filter(({ verdict }) => verdict === "invalid")).toMatchObject([{ name: "calls-succeed" }]);
});
