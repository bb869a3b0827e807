import assert from "node:assert/strict";
import { describe, expect, test } from "vitest";
import { idleMonitors } from "../../campaign/summary/never.ts";
import { RemarkSum } from "../../campaign/summary/remarks.ts";
import { TestedSum } from "../../campaign/summary/tested.ts";
import { remarkLines } from "../../cli/report/remarks.ts";
import { compose } from "../compose/compose.ts";
import { execute, run } from "../execute.ts";
import { scenario } from "../scenario.ts";
import { cluster, scripted } from "../script/scripted.ts";
import { describeReads, Reads } from "./reads.ts";

const SETTINGS = { nodes: 2, chaosUs: 2_000_000 };
const planOf = (...faults) => ({ seed: "1", settings: SETTINGS, plan: { format: 1, faults } });
const QUIET = planOf();
const KILL = { kind: "kill", hosts: ["n1"], atUs: 1_050_000, forUs: 300_000 };

/** Counts in memory every 100 ms, and changes its state in place. */
function counter(host) {
  const state = { term: 0, log: [], votes: new Map() };
  host.observe("state", () => state);
  host.spawn("count", async () => {
    for (;;) {
      await host.timers.sleep(100_000);
      state.log.push({ term: ++state.term });
    }
  });
}

const toy = (invariants, program = counter, more = {}) =>
  scenario({ name: "toy", title: "toy", node: () => program, faults: { kinds: ["kill"] }, invariants, ...more });
const rising = ({ states, previous }) => Object.keys(states).every((host) => states[host].term >= previous[host].term);
const failureOf = ({ properties }) => properties.find(({ verdict }) => verdict === "invalid");

/** Returns what a campaign of this one run says about properties that checked nothing. */
function gapsOf(result) {
  const sum = new TestedSum();
  sum.add(result);
  return idleMonitors({ name: "toy", failed: 0, ...sum.report() });
}

test("a term that falls in a restart fails the run at once, with the values that the invariant read", async () => {
  const held = await run(toy({ rising }), QUIET);
  expect([held.verdict, gapsOf(held)]).toEqual(["held", []]);
  const { result, verdicts, trace } = await execute(toy({ rising }), planOf(KILL), { isTracing: true });
  expect(failureOf(result)).toMatchObject({
    name: "rising",
    reason: "the invariant does not hold\nn1: term is 0\nn1 before: term was 10",
  });
  expect(trace.at(-1)).toMatchObject({ action: "property.violated", host: "n1", timeUs: 1_350_000 });
  expect(verdicts[0].verdict.evidence.details.values).toContainEqual({
    host: "n1",
    isPrevious: true,
    path: "term",
    value: "10",
  });
});

test("every step is seen with its true predecessor, and a host that is down keeps its last state", async () => {
  const steps = new Set();
  const note = ({ states, previous, down }) =>
    void steps.add(`${previous.n1.log.length}>${states.n1.log.length}${down}`);
  await run(toy({ note }), planOf(KILL));
  expect([...steps]).toEqual(expect.arrayContaining(["0>0", "0>1", "1>2", "9>10", "10>10n1", "10>0"]));
});

test("the last state of a host that ends in the middle of an event is that of the moment of its end", async () => {
  const program = (host) => {
    const state = { step: "started" };
    host.observe("state", () => state);
    host.timers.after(500_000, () => {
      state.step = "replied";
      host.exit("done");
      state.step = "too late";
    });
  };
  const last = ({ states, down }) => !down.includes("n1") || states.n1.step;
  expect(failureOf(await run(toy({ last }, program), QUIET)).reason).toContain('n1 (down): step is "replied"');
});

test("a host with a wiped disk is marked, and has no previous state to keep", async () => {
  const faults = { kinds: ["wipe"], lastingHarmMax: () => 1 };
  const plan = planOf({ ...KILL, kind: "wipe" });
  const program = async (host) => {
    await host.disk.open("/data", { create: true });
    await host.disk.syncDir("/");
    counter(host);
  };
  expect((await run(toy({ rising }, program, { faults }), plan)).verdict).toBe("held");
  const intact = ({ states, damaged }) => states.n1 && damaged.length === 0;
  expect(failureOf(await run(toy({ intact }, program, { faults }), plan)).name).toBe("intact");
});

test("invariants, their randomness and tracing leave the digest alone, and --no-monitors turns them off", async () => {
  const restless = ({ states }) => states.n1.term + Math.random() + Date.now() > 0;
  const { digest } = await run(toy(undefined, counter, { watch: () => ({}) }), planOf(KILL));
  expect((await run(toy({ restless }), planOf(KILL))).digest).toBe(digest);
  expect((await run(toy({ restless }), planOf(KILL), { isTracing: true })).digest).toBe(digest);
  const unchecked = await run(toy({ rising }), planOf(KILL), { hasMonitors: false });
  expect([unchecked.digest, failureOf(unchecked)]).toEqual([digest, undefined]);
});

test("a trace has the changed paths of a state, even without invariants", async () => {
  const program = (host) => {
    const state = { log: [{ term: 1 }, { term: 2 }], votes: new Set() };
    host.observe("state", () => state);
    host.timers.after(1_000, () => {
      state.log.pop();
      state.votes.add("n2");
    });
  };
  const { trace } = await execute(toy(undefined, program, { watch: () => ({}) }), QUIET, { isTracing: true });
  expect(
    trace.filter(({ action, host }) => action === "host.observe" && host === "n1").map(({ data }) => data),
  ).toEqual([
    { observed: "state", "log[0].term": 1, "log[1].term": 2, votes: [] },
    { observed: "state", "votes.n2": true, $removed: ["log[1].term", "votes"] },
  ]);
});

test("a large state is not traversed after every event, but its last version is checked", async () => {
  let reads = 0;
  const program = async (host) => {
    const log = Array(20_000).fill(0);
    host.observe("state", () => ++reads && log);
    for (let i = 1; i <= 1_000; i++) await host.timers.sleep(1_000).then(() => log.push(i));
  };
  const short = ({ states }) => states.n1.length < 21_000;
  expect(failureOf(await run(toy({ short }, program), QUIET)).name).toBe("short");
  expect(reads).toBeLessThan(50);
});

test("a trace says since when a large state may have changed, and ends with its last version", async () => {
  const program = async (host) => {
    const state = { rows: Array(20_000).fill(0), step: 0 };
    host.observe("state", () => state);
    while (state.step < 1_000) await host.timers.sleep(1_000).then(() => state.step++);
  };
  const { trace } = await execute(toy(undefined, program, { watch: () => ({}) }), QUIET, { isTracing: true });
  const changes = trace.filter(({ action, host }) => action === "host.observe" && host === "n1");
  const jumps = changes.filter(({ data }, i) => data.step > changes[i - 1]?.data.step + 1);
  expect(changes.at(-1).data.step).toBe(1_000);
  expect(jumps).not.toEqual([]);
  for (const { timeUs, data } of jumps) expect(data.$sinceUs).toBeLessThan(timeUs);
});

describe("next to a large field", () => {
  /** Takes a step every millisecond. Each step changes `db.step` and `late`. */
  const stepping = async (host) => {
    const state = {
      db: { rows: Array.from({ length: 5_000 }, (_, id) => ({ id })), step: 0 },
      late: Array(10).fill(0),
    };
    host.observe("state", () => state);
    while (state.db.step < 1_000) await host.timers.sleep(1_000).then(() => state.late.fill(++state.db.step));
  };
  const runWith = (holds, options) => execute(toy({ holds }, stepping), QUIET, options).then(({ result }) => result);

  test("that no invariant reads, every step is checked, also with a trace", async () => {
    const holds = ({ states }) => states.n1.db.step !== 700;
    const result = await runWith(holds);
    expect([failureOf(result).name, result.remarks]).toEqual(["holds", undefined]);
    expect(await runWith(holds, { isTracing: true })).toEqual(result);
  });

  test("a field that an invariant first reads late is current, and `previous` is one consistent state", async () => {
    const isWhole = ({ db, late }) => late[0] === db.step;
    const holds = ({ states, previous }) => {
      try {
        return states.n1.db.step < 500 || (isWhole(states.n1) && isWhole(previous.n1));
      } catch {
        return false;
      }
    };
    expect((await runWith(holds)).verdict).toBe("held");
  });

  test("that an invariant reads, the run says how many checks were left out", async () => {
    const result = await runWith(({ states }) => states.n1.db.rows.length > 0);
    const sum = new RemarkSum();
    for (const seed of ["1", "2"]) sum.add({ ...result, seed });
    expect(remarkLines({ name: "toy", ...sum.report() })).toEqual([
      expect.stringMatching(/^untested: (9\d|100)% of the checks of invariants in 2 runs of toy, .* above all db /),
    ]);
  });

  test("that an invariant reads, it is still checked whenever a call completes", async () => {
    const seen = new Set();
    const holds = ({ states, calls }) =>
      void seen.add(states.n1.db.rows.length && calls.filter(({ status }) => status === "ok").length);
    const client = (host) => ({ invoke: () => host.timers.sleep(2_000).then(() => ({ type: "ok" })) });
    const operations = () => Array(50).fill({ process: 0, afterUs: 1_000, f: "ping", value: null });
    const { operations: counts } = await run(toy({ holds }, stepping, { client, operations }), QUIET);
    expect([counts.ok >= 50, seen.size]).toEqual([true, counts.ok + 1]);
  });
});

test("a setting that removes a host which an invariant reads is refused", async () => {
  const settings = { nodes: { kind: "choice", of: [2], about: "nodes" } };
  const both = toy({ both: ({ states }) => states.n1.term + states.n2.term >= 0 }, counter, { settings });
  await expect(run(both, { ...QUIET, settings: { ...SETTINGS, nodes: 1 } })).rejects.toMatchObject({
    name: "SettingError",
    message: 'nodes cannot be 1: the invariant "both" reads the state of n2.',
  });
});

test.each([
  ["a message", ({ states }) => states.n1.term < 2 || "too high", "does not hold: too high\nn1: term is 2"],
  ["an assertion", ({ states }) => assert.deepEqual(states.n1.log, []), "does not hold: Expected values"],
  ["an absent key", ({ states }) => states.n1.votes.has(3), "n1: votes[3] is absent"],
])("a violation can be %s", async (_, holds, text) => {
  expect(failureOf(await run(toy({ holds }), QUIET))).toMatchObject({
    name: "holds",
    reason: expect.stringContaining(text),
  });
});

describe("a mistake in the test", () => {
  test.each([
    [({ states }) => states.m1.term > 0, 'reads the state of "m1", which is no host. Did you mean "n1"?'],
    [({ state }) => state.n1.term > 0, 'reads "state" of its argument. Did you mean "states"?'],
    [({ states }) => states.n1.log[0].term > 0, "n1: log is []"],
    [({ states }) => void states.n1.log.push(1), "States are read-only"],
    [({ states }) => void states.n1.votes.set(1, 1), "States are read-only"],
    [({ states }) => void (states.n1.term = 1), "States are read-only"],
    [({ states }) => states.n1.term, "returned 0, but must return true, false, a message or nothing."],
    [async ({ states }) => states.n1.missing.term, "returned a promise"],
  ])("fails the run as the scenario's error: %s", async (wrong, text) => {
    const failure = failureOf(await run(toy({ wrong }), QUIET));
    expect(failure).toMatchObject({ name: "scenario-error", reason: expect.stringContaining(text) });
  });

  test.each([
    [({ states }) => !(states.n1.trem < 0), 'reads a field "trem" that no state has. Did you mean "term"?'],
    [({ states }) => states.n1.log.every((entry) => !entry.isLost), 'reads a field "isLost" that no state has.'],
    [({ states }) => states.c1.term < 0, "reads the state of c1, which has exposed none"],
    [() => true, "has read no state"],
  ])("makes a campaign unknown, even if monitors are optional: %s", async (idle, text) => {
    const client = () => ({ invoke: async () => ({ type: "ok" }) });
    const result = await run(toy({ idle, rising }, counter, { client, optionalMonitors: true }), QUIET);
    expect(gapsOf(result)).toEqual([{ isUnknown: true, text: expect.stringContaining(text) }]);
  });

  test("makes the run unknown if no host has a state", async () => {
    const { verdict, properties } = await run(
      toy({ rising }, () => {}),
      QUIET,
    );
    expect([verdict, properties.map(({ reason }) => reason).join()]).toEqual([
      "unknown",
      expect.stringContaining("no host has exposed"),
    ]);
  });

  test("is refused when the scenario is defined", () => {
    expect(() => toy([rising])).toThrow(/invariants: .*\nGive each a name and a function/);
    expect(() => toy({ rising: true })).toThrow("invariants.rising: expected a function");
  });
});

describe("the function that exposes a state", () => {
  const opening = (closes) => async (host) => {
    let store = null;
    host.observe("state", () => ({ term: store.term }));
    await host.timers.sleep(1_000);
    if (closes !== "always") store = { term: 1 };
    if (closes === "later") host.timers.after(1_000, () => void (store = null));
  };

  test("may throw while its host starts, also in a traced run", async () => {
    expect((await run(toy({ rising }, opening("never")), planOf(KILL), { isTracing: true })).verdict).toBe("held");
  });

  test.each([
    ["later", "failed"],
    ["always", "unknown"],
  ])("is reported if it throws %s", async (when, expected) => {
    const { verdict, properties } = await run(toy({ rising }, opening(when)), QUIET);
    expect(verdict).toBe(expected);
    expect(properties.map(({ reason }) => reason).join()).toMatch(/exposes the state of n. threw TypeError/);
  });

  test("cannot be asynchronous", async () => {
    const program = (host) => host.observe("state", async () => ({ term: 1 }));
    expect(failureOf(await run(toy({ rising }, program), QUIET)).reason).toMatch(/the state of n. has a promise/);
  });
});

describe("calls", () => {
  const client = (host) => ({
    invoke: ({ value }) =>
      host.timers.sleep(1_000).then(() => (value < 3 ? { type: "ok", result: -value } : { type: "info" })),
  });
  const operations = () => [1, 2, 3].map((value) => ({ process: 0, afterUs: 10_000, f: "put", key: "k", value }));
  const withCalls = (invariants) => toy(invariants, counter, { client, operations });

  test("are seen when they begin and when they end", async () => {
    const seen = new Set();
    await run(
      withCalls({ note: ({ calls }) => void seen.add(calls.map((it) => `${it.status} ${it.output}`).join()) }),
      QUIET,
    );
    expect([...seen].slice(0, 4)).toEqual(["", "open null", "ok -1", "ok -1,open null"]);
    expect([...seen].at(-1)).toBe("ok -1,ok -2,info null");
  });

  test("appear in a failure, and have no other fields", async () => {
    const stored = ({ states, calls }) =>
      calls.every(({ input, status }) => status !== "ok" || states.n1.votes.has(input));
    expect(failureOf(await run(withCalls({ stored }), QUIET)).reason).toContain("last call read: c1 put k 1 -> -1");
    const wrong = ({ calls }) => calls.every(({ type }) => type !== "ok");
    expect(failureOf(await run(withCalls({ wrong }), QUIET)).reason).toContain('A call has no field "type"');
  });
});

test("a script takes invariants", async () => {
  const story = (restarts) =>
    scripted("story", cluster(2, counter), { invariants: { rising } }, async (t) => {
      await t.sleep(500_000);
      if (restarts) t.restart("n2");
      await t.sleep(500_000);
    });
  expect((await run(story(false), { seed: "1" })).verdict).toBe("held");
  expect(failureOf(await run(story(true), { seed: "1" })).name).toBe("rising");
});

test("each part of a composition sees only its own states", async () => {
  const constant = toy({ rising, still: ({ states }) => states.n1.term === -1 }, (host) =>
    host.observe("state", () => ({ term: -1 })),
  );
  const both = compose({ name: "both", title: "both", parts: { constant, counting: toy({ rising }) } });
  expect((await run(both, QUIET)).verdict).toBe("held");
  expect(failureOf(await run(both, planOf(KILL))).name).toBe("counting-rising");
});

test("a violation leads with the key at which the states were compared last", () => {
  const reads = new Reads(100);
  const ledgerOf = (host, entries) => reads.follow(new Map(entries), { host, isPrevious: false, path: "ledger" });
  const [n1, n2, n3] = [
    ledgerOf("n1", []),
    ledgerOf("n2", [
      ["1.7", 7],
      ["1.6", 6],
    ]),
    ledgerOf("n3", []),
  ] as Map<string, number>[];
  for (const id of ["1.8", "1.6"]) for (const ledger of [n1, n2, n3]) ledger!.has(id);
  for (const ledger of [n1, n2]) ledger!.has("1.7");
  expect(reads.last().map((each) => describeReads(each, []))).toEqual([
    'n1: ledger["1.7"] is absent',
    'n2: ledger["1.7"] is 7, ledger["1.6"] is 6',
  ]);
});

test("a violated sum shows the value that changed, although many others were read after it", async () => {
  const program = (host) => {
    const state = { a: 1, b: 1, c: 1, d: 1, e: 1, f: 1 };
    host.observe("state", () => state);
    host.timers.after(100_000, () => void state.a++);
  };
  const isSix = ({ states }) => Object.values(states.n1).reduce((x, y) => x + y) === 6;
  const { reason } = failureOf(await run(toy({ isSix }, program), QUIET));
  expect(reason).toContain("n1: a is 2, c is 1, d is 1, e is 1, f is 1");
});
