import * as fc from "fast-check";
import { expect, test } from "vitest";
import { pairOperations } from "../../checkers/history.ts";
import { compose } from "../../run/compose/compose.ts";
import { execute, run } from "../../run/execute.ts";
import { satisfies } from "../../run/named-checks.ts";
import { WORKLOAD_START_US } from "../../run/timeline.ts";
import { rpc } from "../../systems/kit/rpc.ts";
import { drawValue } from "./arguments.ts";
import { workload } from "./workload.ts";

const SETTINGS = { chaosUs: 1_000_000, runSize: 7, probes: false, hasVolleys: true, storm: "none" };
const CALM = { seed: "1", settings: SETTINGS, plan: { format: 1, faults: [] } };
const WITHOUT_MODEL = { ...CALM, settings: { chaosUs: 1_000_000 } };
const api = rpc(7000, ["add", "get"], { timeoutUs: 50_000 });
const model = { initial: () => [], add: (all, item) => all.push(item) - 1, get: (all, id) => all[id] };

const list = (change = {}) =>
  workload({
    server: (host, _, all = []) => api.serve(host, { add: (it) => model.add(all, it), get: (id) => all[id] }),
    participant: (host) => api.client(host, "n1"),
    writes: { add: (_, { unique }) => [`v${unique}`] },
    reads: { get: (_, { earlier }) => [earlier("add")] },
    model,
    ...change,
  });
const problemOf = ({ properties }) => properties.find(({ verdict }) => verdict !== "valid");
const callsOf = ({ history }, name) => pairOperations(history).filter(({ f }) => f === name);

test("the simulation suggests the server's order, and changes no digest", async () => {
  const scenario = list();
  let order: number[] = [];
  const check = (data) => {
    const [hint] = data.insight.hints;
    order = callsOf(data, "add")
      .sort((x, y) => hint(x) - hint(y))
      .map(({ output }) => output);
    return scenario.checks[0].check(data);
  };
  const input = { ...CALM, settings: { ...SETTINGS, runSize: 100 } };
  const outcome = await execute({ ...scenario, checks: [{ ...scenario.checks[0], check }] }, input);
  expect(outcome.result.verdict).toBe("held");
  expect(order).toEqual([...order.keys()]);
  expect(
    callsOf(outcome, "add")
      .sort((x, y) => x.return - y.return)
      .map(({ output }) => output),
  ).not.toEqual(order);
  expect((await run({ ...scenario, checks: [] }, input)).digest).toBe(outcome.result.digest);
});

test("an earlier result is still an argument when other calls are removed", async () => {
  const { input } = await run(list(), CALM);
  const [add, get] = ["add", "get"].map((name) => input.workload.findLast(({ f }) => f === name));
  const kept = [get, add, get].map(({ f, value }) => ({ f, value, process: 0, afterUs: 1000 }));
  const outcome = await execute(list(), JSON.parse(JSON.stringify({ ...input, workload: kept })));
  expect(outcome.history[1]).toMatchObject({ type: "fail", error: expect.stringContaining("earlier result") });
  expect(outcome.history[5]).toMatchObject({ f: "get", value: 0, result: add.value.value });
  const ids = callsOf(outcome, "add").map(({ output }) => output);
  expect(new Set(callsOf(outcome, "get").map(({ input }) => input))).toEqual(new Set(ids));
});

test("a probe keeps writes from a server that does not answer", async () => {
  const participant = (_, __, all = []) => ({
    add: (item) => model.add(all, item),
    get: (id) => (++reads % 2 === 0 ? "refused" : all[id]),
  });
  let reads = 0;
  const settings = { ...SETTINGS, probes: true, runSize: 100 };
  const { result, history } = await execute(list({ participant, participants: 1 }), { ...CALM, settings });
  expect(result.verdict).toBe("held");
  expect(history).toContainEqual(expect.objectContaining({ f: "add", type: "fail" }));
});

test("it can be a part of a composition", async () => {
  const other = list({ name: "other", server: () => {} });
  const both = compose({
    name: "both",
    network: other.network,
    title: "two sets of clients",
    parts: { a: list(), b: { ...other, operations: () => [], livenessOperations: () => [], checks: [] } },
  });
  const outcome = await execute(both, WITHOUT_MODEL);
  expect(outcome.result.properties).toContainEqual(expect.objectContaining({ name: "linearizable", verdict: "valid" }));
});

test("an arbitrary of fast-check generates arguments", async () => {
  const add = fc.tuple(fc.record({ name: fc.string(), size: fc.integer({ min: 5, max: 9 }), id: fc.uuid() }));
  const outcome = await execute(list({ writes: { add } }), CALM);
  expect(outcome.result.verdict).toBe("held");
  expect([...new Set(callsOf(outcome, "add").map(({ input }) => input.size))].sort().join("")).toMatch(/^[5-9]{3,}$/);
});

test("the copies of fc.clone are equal, and the integers of fast-check 3 are within their bounds", async () => {
  const [min, max] = [
    { sign: -1, data: [0, 2] },
    { sign: 1, data: [0, 2] },
  ];
  const draws = (arbitrary) =>
    Array.from({ length: 40 }, (_, unique) => drawValue({ f: arbitrary }, { f: "f", unique, seed: 0 }));
  expect(new Set(draws(fc.clone(fc.nat(1000), 3)).map((args) => new Set(args).size))).toEqual(new Set([1]));
  const wide = draws({ generate: (random) => ({ value: [random.nextArrayInt(min, max)] }) });
  expect(new Set(wide.map(({ sign, data }) => sign * (data[0] * 2 ** 32 + data[1])))).toEqual(
    new Set([-2, -1, 0, 1, 2]),
  );
});

test.each([
  [/model.pay: it returns "refused"/, "refused", (sum) => sum],
  [/a result of pay holds a URLPattern, which has no public fields/, false, () => new (class URLPattern {})()],
  [/^$/, false, (sum) => sum],
])("a pass warns of what the model cannot see: %s", async (expected, declined, wrap) => {
  const pay = (state, amount) => (amount > state.sum ? declined : (state.sum -= amount));
  const isWrapped = wrap(1) !== 1;
  const scenario = workload({
    participants: 1,
    participant: (_, __, own = { sum: 0 }) => ({ save: () => (own.sum += 2), pay: (amount) => wrap(pay(own, amount)) }),
    writes: { save: () => [], pay: (random) => [random.between(1, 9)] },
    model: {
      initial: () => ({ sum: 0 }),
      save: (state) => (state.sum += 2),
      pay,
      ...(isWrapped && { save: () => () => true, pay: () => () => true }),
    },
  });
  const { verdict, warnings = [] } = await run(scenario, { ...CALM, settings: { chaosUs: 1_000_000, runSize: 7 } });
  expect([verdict, warnings.join()]).toEqual(["held", expect.stringMatching(expected)]);
});

test("a failure after an action does not blame the model", async () => {
  const participant = (_, __, own = { count: 0 }) => ({ add: () => ++own.count, actions: { skip: () => own.count++ } });
  const counter = { initial: () => ({ count: 0 }), add: (state) => ++state.count };
  const scenario = workload({
    participant,
    participants: 1,
    writes: { add: () => [] },
    model: counter,
    hasActions: true,
  });
  const faults = [{ kind: "action", name: "skip", hosts: ["n1"], atUs: 900_000, forUs: 1 }];
  const { reason } = problemOf(await run(scenario, { ...WITHOUT_MODEL, plan: { format: 1, faults } }));
  expect(reason).toMatch(/^add\(\) returned \d+, but the model returns \d+.*\nThe model's state/);
});

test.each([
  [
    { model: { ...model, add: () => 7 } },
    /^linearizable add\("v\d+"\) returned 0, but the model returns 7\n.*without any concurrency or fault/,
  ],
  [{ model: { ...model, add: (all) => all.no.such } }, /^scenario-error model.add\("v\d+"\) threw TypeError/],
  [{ writes: { add: () => 1 } }, /generator of add: expected a list of arguments/],
  [{ writes: { add: () => [new Map()] } }, /must be JSON data/],
  [{ reads: { get: (_, { earlier }) => [earlier("ad")] } }, /Did you mean "add"/],
])("a run names the mistake %#", async (change, pattern) => {
  const { name, reason } = problemOf(await run(list({ participants: 1, ...change }), CALM));
  expect(`${name} ${reason}`).toMatch(pattern);
});

test("an assertion gets the calls, and the final reads after their pause", async () => {
  const assert = (calls, reads) => {
    const pauseUs = reads[0].startUs - Math.max(...calls.map(({ endUs }) => endUs));
    throw new Error(
      `${[...new Set(reads.map(({ f, participant }) => `${participant} ${f}`))].sort()} ${pauseUs > 3e6}`,
    );
  };
  const result = await run(list({ model: undefined, assert, settleUs: 3_000_000 }), WITHOUT_MODEL);
  expect(problemOf(result)).toMatchObject({ name: "assert", verdict: "invalid", reason: "c1 get,c2 get,c3 get true" });
  expect((await run(list({ model: undefined, assert: () => {} }), WITHOUT_MODEL)).verdict).toBe("held");
});

test.each([
  [0, "held"],
  [1, "failed"],
])("a named checker reads the history: %i lost", async (lost, verdict) => {
  const scenario = workload({
    participants: 1,
    participant: (_, __, all = []) => ({ add: (item) => void all.push(item), read: () => all.slice(lost) }),
    writes: { add: (_, { unique }) => [unique] },
    reads: { read: () => [] },
    checks: [satisfies("set-full")],
  });
  expect((await run(scenario, WITHOUT_MODEL)).verdict).toBe(verdict);
});

test.each([
  [{ writes: {} }, "at least one function"],
  [{ writes: { add: [1] } }, "writes.add"],
  [{ reads: { add: () => [] } }, "both writes and reads"],
  [{ reads: { start: () => [] } }, "reserved"],
  [{ reads: { size: () => [] } }, "size(state, …) is missing"],
  [{ model: { ...model, initial: [] } }, "initial must be a function"],
])("a definition is refused: %#", (change, message) => {
  expect(() => list(change)).toThrow(message);
});

test("a scenario of the lower level reports the storms and final reads that it lacks", async () => {
  const { leftOut: _, goals: __, ...whole } = list();
  const lacking = { ...whole, faults: { kinds: ["pause"] }, finalOperations: undefined };
  const leftOutBy = async (scenario) => (await run(scenario, WITHOUT_MODEL)).happened?.leftOut;
  expect(await leftOutBy(lacking)).toEqual(["storms (faults.storms)", "final reads (finalOperations)"]);
  expect(await leftOutBy({ ...lacking, leftOut: [] })).toBeUndefined();
  expect(await leftOutBy(whole)).toBeUndefined();
});

const STEP = { kind: "clock-step", hosts: ["n1"], byUs: 60_000_000, forUs: 2_000_000 };

test.each([
  ["a correct expiry under a default clock step", 300_000, 0, {}, "valid"],
  ["the same, if the test names clock steps", 300_000, 0, { faults: { also: { servers: ["clock-step"] } } }, "invalid"],
  ["an early expiry before the step", 1, 5_000_000, {}, "invalid"],
])("%s", async (_name, lifeUs, stepAfterUs, change, expected) => {
  const scenario = list({
    server: (host, _, ends = []) =>
      api.serve(host, {
        add: () => ends.push(host.clock.wallUs() + lifeUs) - 1,
        get: (id) => host.clock.wallUs() < ends[id],
      }),
    model: {
      initial: () => [],
      add(ends) {
        return ends.push(this.after(300_000)) - 1;
      },
      get(ends, id) {
        return !this.hasPassed(ends[id]);
      },
    },
    participants: 1,
    stress: false,
    ...change,
  });
  const { properties } = await run(scenario, {
    seed: "1",
    settings: { chaosUs: 8_000_000, latencyUs: 100 },
    workload: [
      { process: 0, afterUs: 0, f: "add", value: ["v"] },
      ...Array.from({ length: 9 }, () => ({ process: 0, afterUs: 20_000, f: "get", value: [0] })),
    ],
    plan: { format: 1, faults: [{ ...STEP, atUs: WORKLOAD_START_US + 100_000 + stepAfterUs }] },
  });
  expect(properties.find(({ name }) => name === "linearizable").verdict).toBe(expected);
});
