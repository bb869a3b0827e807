/** Calls that throw or never return: which of them fail a run, and which are only named. */
import { expect, test } from "vitest";
import { compose, rpc, scenario } from "../../index.ts";
import { election, keyValue, lock, membership, transactions, workload } from "../index.ts";
import { execute } from "../../run/execute.ts";
import { resolveSettings } from "../../run/settings.ts";
import { echo, never, outcomeOf, PAUSE, QUICK, SECOND, seventh, throwing } from "./calls.fixture.ts";

test("a call that never returns fails a run without faults, which names the oldest", async () => {
  const { kinds, reason } = await outcomeOf(echo(never));
  expect(kinds).toEqual(["calls-return: call() never returned"]);
  expect(reason).toMatch(/call\(7\) of n1 at [\d.]+ ms has not returned/);
});

test("a scenario that borrows a workload's client keeps the checks of calls, or says why it cannot", async () => {
  const ready = echo(never);
  const { name, title, settings, node, nodesAreClients, operations } = ready;
  const own = { name, title, settings, node, nodesAreClients, operations, faults: { kinds: [] }, watch: () => ({}) };
  const wrapped = (host, context) => ready.client(host, context);
  for (const kept of [
    { ...own, client: ready.client },
    { ...ready, client: wrapped },
  ])
    expect((await outcomeOf(scenario(kept))).kinds).toEqual(["calls-return: call() never returned"]);
  const { verdict, reason } = await outcomeOf(scenario({ ...own, client: wrapped }));
  expect(verdict).toBe("failed");
  expect(reason).toContain("Copy the whole workload");
});

test("an error fails a run without faults, with its causes and the calls that it overlapped", async () => {
  const cause = Object.assign(new Error("bad sector"), { code: "EIO" });
  const participant = (host) => {
    let isSaving = false;
    return {
      async save() {
        isSaving = true;
        await host.timers.sleep(5_000);
        isSaving = false;
      },
      load: () => (isSaving ? Promise.reject(new SyntaxError("cannot parse 17 bytes", { cause })) : 1),
    };
  };
  const file = echo(never, { participant, stress: true, writes: { save: () => [] }, reads: { load: () => [] } });
  const { kinds, reason } = await outcomeOf(file, [], { hasBursts: true });
  expect(kinds).toEqual(["calls-succeed: load() threw SyntaxError: cannot parse … bytes"]);
  expect(reason).toMatch(/\ncause: Error: bad sector \(EIO\)\nIt overlapped save\(\) of n1/);
});

const [BROKEN, TIMEOUT] = [throwing(new Error("broken")), throwing(new Error("request timed out"))];
const STRESS = { stress: true };

test.each([
  ["an expected error", echo(BROKEN, { expectedErrors: ["broken"] }), "held"],
  [
    "an expected cause",
    echo(throwing(new Error("x", { cause: new RangeError() })), { expectedErrors: [/^Ra/g] }),
    "held",
  ],
  ["an expected error of this function", echo(BROKEN, { expectedErrors: [/^call\(\) threw/] }), "held"],
  ["another error than the expected one", echo(BROKEN, { expectedErrors: ["other() threw"] }), "failed"],
  ["a function that may wait", echo(never, { mayWait: ["call"] }), "held"],
  ["an error of a function that may wait", echo(BROKEN, { mayWait: ["call"] }), "failed"],
  ["a thrown value that is no error", echo(throwing(undefined)), "failed"],
  ["a conflict with nothing", echo(throwing(Object.assign(new Error("x"), { code: "40001" }))), "failed"],
  ["a timeout", echo(TIMEOUT, STRESS), "failed", { hasBursts: false, isOpenLoop: false }],
  ["a timeout under bursts that has not waited", echo(TIMEOUT, STRESS), "failed", { hasBursts: true }],
  ["another error under bursts", echo(BROKEN, STRESS), "failed", { hasBursts: true }],
  ["a refusal", echo(() => "refused"), "held"],
])("%s", async (_, scenario, verdict, settings = {}) => {
  expect((await outcomeOf(scenario, [], settings)).verdict).toBe(verdict);
});

test("errors are excused until every participant has had a success, and a slow call is no hang", async () => {
  const participant = (host) => {
    const readyUs = host.clock.monotonicUs() + (host.name === "n2" ? 2 * SECOND : 0);
    const call = seventh(() => host.timers.sleep(8 * SECOND));
    return { call: () => (host.clock.monotonicUs() < readyUs ? BROKEN() : call()) };
  };
  const { verdict, tested } = await outcomeOf(echo(never, { participant, participants: 2 }));
  expect([verdict, tested.errorsWithExcuse[0].error]).toEqual(["held", "Error: broken"]);
});

test("a follower that refuses everything does not excuse the errors of its leader", async () => {
  const participant = (host) => ({ call: host.name === "n1" ? seventh(BROKEN) : () => "refused" });
  expect((await outcomeOf(echo(never, { participant, participants: 2 }))).verdict).toBe("failed");
});

test("a call that never returns fails a run with a fault too", async () => {
  expect((await outcomeOf(echo(never), [PAUSE])).kinds).toEqual(["calls-return: call() never returned"]);
});

test("the calls of other workloads count too, also outside operations and in a composition", async () => {
  const common = { ...QUICK, stress: false, participants: 1 };
  const leader = election({ ...common, overlapUs: 0, participant: () => ({ isLeader: seventh(BROKEN) }) });
  expect((await outcomeOf(leader)).kinds).toEqual(["calls-succeed: isLeader() threw Error: broken"]);
  const stranded = (host) => {
    const dueUs = host.clock.monotonicUs() + SECOND;
    let isStranded = false;
    const strand = () => (isStranded = true) && never();
    const view = () => (host.clock.monotonicUs() < dueUs + 8 * SECOND ? ["n1", "n2"] : ["n1"]);
    return { view: () => (isStranded || host.name !== "n1" ? view() : strand()) };
  };
  const spared = { spared: { n1: ["kill"] } };
  const members = membership({ ...common, participants: 2, participant: stranded, faults: spared });
  expect((await outcomeOf(members)).kinds).toEqual(["calls-return: view() never returned"]);
  const server = () => {
    let asked = 0;
    return { state: () => (++asked === 2 ? BROKEN() : 1) };
  };
  const replicated = echo(() => 1, { server, servers: 2 });
  expect((await outcomeOf(replicated)).kinds).toEqual(["calls-succeed: state() threw Error: broken"]);
  const parts = { a: echo(() => 1), b: echo(BROKEN) };
  expect((await outcomeOf(compose({ name: "both", title: "both", parts, network: () => ({}) }))).verdict).toBe(
    "failed",
  );
});

test("a lock may be denied by an error, but a transaction needs a competitor to be aborted by one", async () => {
  const common = { ...QUICK, participants: 1 };
  const mutex = () => {
    let isTaken = false;
    return { acquire: () => (isTaken ? BROKEN() : (isTaken = true)), release: () => (isTaken = false) };
  };
  expect((await outcomeOf(lock({ ...common, overlapUs: 0, participant: mutex }))).verdict).toBe("held");
  const database = (sometimes) => () => {
    const lists = { k0: [], k1: [], k2: [] };
    const apply = ({ f, key, value }) => (f === "read" ? [...lists[key]] : lists[key].push(value));
    return { transact: seventh(sometimes, (steps) => steps.map(apply)) };
  };
  const verdictOf = async (sometimes) =>
    (await outcomeOf(transactions({ ...common, participant: database(sometimes) }))).verdict;
  expect([await verdictOf(throwing(new Error("conflict"))), await verdictOf(BROKEN)]).toEqual(["failed", "failed"]);
});

test("a function keeps its `this`, and a query that runs when it is awaited runs once", async () => {
  class Counter {
    #count = 0;
    call() {
      // biome-ignore lint/suspicious/noThenProperty: query builders have it.
      return { then: (resolve) => resolve(++this.#count) };
    }
  }
  const model = { initial: () => ({ count: 0 }), call: (state) => ++state.count };
  expect((await outcomeOf(echo(never, { participant: () => new Counter(), model }))).verdict).toBe("held");
});

/** After a pause of the host `audit`, a faulty `transfer` keeps its lock. Its clients then throw timeouts. */
function bank(order, hasBug, more = {}) {
  const [api, audit] = [rpc(7000, ["deposit", "transfer"]), rpc(7001, ["note"])];
  const server = (host) => {
    let isLocked = false;
    api.serve(host, {
      deposit() {},
      async transfer() {
        while (isLocked) await host.timers.sleep(200_000);
        isLocked = true;
        await audit
          .client(host, "audit")
          .note()
          .finally(() => (isLocked = hasBug));
        isLocked = false;
      },
    });
  };
  return workload({
    ...QUICK,
    servers: { bank: server, audit: (host) => audit.serve(host, { note() {} }) },
    participant: (host) => api.client(host, "bank"),
    writes: Object.fromEntries(order.map((f) => [f, () => []])),
    assert: (_, finalReads) => finalReads.length === 0,
    ...more,
  });
}
const OUTAGE = [{ kind: "pause", hosts: ["audit"], atUs: SECOND, forUs: 5 * SECOND }];

test("a deadlock in a write that is not the first fails", async () => {
  const settings = { chaosUs: 8 * SECOND };
  const kindsOf = async (...given) =>
    (await outcomeOf(bank(["deposit", "transfer"], ...given), OUTAGE, settings)).kinds;
  expect(await kindsOf(true)).toEqual(["writes-answer: transfer() no longer responds"]);
  // In volleys, transfers wait for each other even without a fault.
  const model = { initial: () => ({}), deposit() {}, transfer() {} };
  const short = await outcomeOf(bank(["deposit", "transfer"], true, { model }), OUTAGE, {
    ...settings,
    hasVolleys: true,
  });
  expect(short.kinds).toEqual(["writes-answer: transfer() no longer responds"]);
  expect(await kindsOf(false)).toEqual([]);
  expect(await kindsOf(true, { mayWait: ["transfer"] })).toEqual([]);
});

test("so does a cas that hangs or keeps throwing", async () => {
  const store = (broken) => (host) => {
    const [values, bootUs] = [new Map(), host.clock.monotonicUs()];
    const cas = (key, from, to) => values.get(key) === from && Boolean(values.set(key, to));
    return {
      read: (key) => values.get(key),
      write: (key, value) => void values.set(key, value),
      cas: (...args) => (host.clock.monotonicUs() > bootUs + 2 * SECOND ? broken() : cas(...args)),
    };
  };
  const kindsOf = async (broken) => {
    const definition = { ...QUICK, hasCas: true, participants: 1, participant: store(broken) };
    return (await outcomeOf(keyValue(definition), [PAUSE], { hasBulk: false })).kinds;
  };
  expect([await kindsOf(never), await kindsOf(BROKEN)]).toEqual([
    ["calls-return: cas() never returned"],
    ["writes-answer: cas() keeps throwing"],
  ]);
});

test("a write that waits only because of a fault fails", async () => {
  // Only the fault leaves the queue empty, so the same run without it never waits.
  const participant = (host) => {
    let [items, lastUs] = [0, host.clock.monotonicUs()];
    let isLost = false;
    return {
      put() {
        isLost ||= host.clock.monotonicUs() - lastUs > 1.9 * SECOND;
        lastUs = host.clock.monotonicUs();
        items = isLost ? 0 : items + 1_000;
      },
      take: () => (items > 0 ? items-- : never()),
    };
  };
  const queue = (more) => echo(never, { participant, writes: { put: () => [], take: () => [] }, ...more });
  const workload = [0, 1, 2, 3, 4].map((i) => ({ process: 0, afterUs: 300_000, f: i % 2 ? "take" : "put", value: [] }));
  const plan = { format: 1, faults: [{ ...PAUSE, forUs: 2 * SECOND }] };
  const input = { seed: "1", plan, workload, settings: { chaosUs: 5 * SECOND } };
  const invalidIn = async (scenario) =>
    (await execute(scenario, input)).result.properties.flatMap((it) => (it.verdict === "invalid" ? it.name : []));
  expect(await invalidIn(queue())).toEqual(["calls-return"]);
});

test("stress is the default, and some of the first runs have concurrency but no fault", () => {
  const settingsOf = (more, seed) => resolveSettings(echo(never, more), seed, {});
  for (const base of ["a", "b", "c"])
    expect(settingsOf({ stress: undefined }, `${base}/2`)).toMatchObject({ hasFaults: false, hasBursts: false });
  expect(settingsOf({}, "a/2")).not.toHaveProperty("hasBursts");
  expect(resolveSettings(echo(never), "a/2", { hasFaults: true }).hasFaults).toBe(true);
  const limits = [{}, { hasProductionLimits: false }].map((more) => echo(never, more).hasProductionLimits);
  expect(limits).toEqual([undefined, false]);
});

test.each([
  [{ edition: "0.11" }, /no field "edition"/],
  [{ mayWait: ["cal"] }, /mayWait: no function "cal". Did you mean "call"/],
  [{ expectedErrors: [""] }, /expectedErrors\[0\]: expected a regular expression/],
])("%j is refused", (more, message) => {
  expect(() => echo(never, more)).toThrow(message);
});
