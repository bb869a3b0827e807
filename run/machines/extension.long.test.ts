/** Whole runs of workloads whose participants share one machine. */
import { expect, test } from "vitest";
import { recordWhole } from "../../explain/explain-run.ts";
import { wholeStory } from "../../explain/story/whole.ts";
import { guest } from "../../runtime/guests/guest.ts";
import { keyValue, workload } from "../../workloads/index.ts";
import { compose } from "../compose/compose.ts";
import { execute, run } from "../execute.ts";
import { scenario } from "../scenario.ts";

const fixture = (name, env = {}) => ({ file: new URL(`fixtures/${name}.cjs`, import.meta.url), env });
const COMMON = { oneMachine: true, calls: 12, faults: { participants: [] } };
const LIMITS = { loopStepsMax: 200_000 };

const counter = (LOCK, more) =>
  workload({
    ...COMMON,
    participant: fixture("counter", { LOCK }),
    writes: { next: () => [] },
    model: { initial: () => ({ count: 0 }), next: (state) => ++state.count },
    ...more,
  });
const probe = (name, more) =>
  workload({ ...COMMON, participant: fixture("probe"), writes: { [name]: () => [] }, ...more });

async function runsOf(tested, count = 8) {
  const results = [];
  for (let seed = 1; seed <= count; seed++) results.push(await run(tested, { seed: `${seed}` }));
  return results;
}
const verdictsOf = async (...args) => new Set((await runsOf(...args)).map(({ verdict }) => verdict));
const problemsOf = ({ properties }) =>
  properties.flatMap(({ name, verdict, reason }) => (verdict === "valid" ? [] : `${name}: ${reason}`)).join("\n");

test("a lock that tests for its file and then creates it fails, and an exclusive create holds", async () => {
  const faults = { participants: ["pause"] };
  expect((await runsOf(counter("racy", { faults }))).map(problemsOf).join()).toContain("linearizable: next() returned");
  expect(await verdictsOf(counter("exclusive", { faults }))).toEqual(new Set(["held"]));
});

test("a power loss loses what any process has not synced", async () => {
  const faults = { participants: ["kill", "pause", "power-loss"] };
  const store = (SYNCS) => keyValue({ ...COMMON, participant: fixture("store", { SYNCS }), faults, calls: 30 });
  expect((await runsOf(store(""))).map(problemsOf).join()).toMatch(/linearizable: (value never written|stale read)/);
  expect(await verdictsOf(store("1"))).toEqual(new Set(["held"]));
});

async function timesUnder(...faults) {
  const plan = { format: 1, faults: faults.map((fault) => ({ atUs: 300_000, forUs: 500_000, ...fault })) };
  const calls = [{ process: 0, afterUs: 200_000, f: "printTimes", value: [] }];
  const input = { seed: "1", settings: { chaosUs: 1_000_000 }, workload: calls, plan };
  const participants = ["disk-slow", "clock-step", "clock-offset"];
  return (await execute(probe("printTimes", { faults: { participants } }), input, {})).prints[0].text;
}

test.each([
  { kind: "disk-slow", factor: 50 },
  { kind: "clock-step", byUs: 7_000_000 },
  { kind: "clock-offset", byUs: 7_000_000 },
])("a $kind that names several processes hits their machine once", async (fault) => {
  const once = await timesUnder({ ...fault, hosts: ["n2"] });
  expect(once).not.toBe(await timesUnder());
  expect(await timesUnder({ ...fault, hosts: ["n1", "n2", "n3"] })).toBe(once);
});

test.each([
  { kind: "disk-slow", factor: 50 },
  { kind: "clock-offset", byUs: 7_000_000 },
])("a second $kind of a machine waits for the first", async (fault) => {
  const first = { ...fault, hosts: ["n2"] };
  expect(await timesUnder(first, { ...fault, hosts: ["n3"] })).toBe(await timesUnder(first));
});

test("the processes of one machine are not taken for replicas", () => {
  const gapsOf = (oneMachine) => JSON.stringify(counter("racy", { oneMachine }).goals);
  expect(gapsOf(false)).toMatch(/a minority/);
  expect(gapsOf(true)).not.toMatch(/a minority/);
});

test("the story of simultaneous calls gives each process its own operation, in the order of time", async () => {
  const scenario = counter("racy");
  const calls = [0, 1, 2].map((process) => ({ process, afterUs: 100_000, f: "next", value: [] }));
  // An empty tape gives every latency its median, so the processes act at the same moments.
  const tape = { format: 1, generation: 1, entries: {} };
  const input = { seed: "1", workload: calls, plan: { format: 1, faults: [] }, tape };
  const outcome = await execute(scenario, input, { isTracing: true });
  const lines = wholeStory(
    await recordWhole({ outcome, scenario, execute, as: { scenario: { name: "", file: null } } }),
  );
  const callersOf = (step) =>
    lines.flatMap((line) => new RegExp(`(op\\d) +(n\\d) ${step}`).exec(line)?.slice(1).join() ?? []).slice(0, 3);
  expect(callersOf("invokes")).toHaveLength(3);
  expect(callersOf("finds no file /tmp/lock")).toEqual(callersOf("invokes"));
  const times = lines.map((line) => Number.parseFloat(line));
  expect(times).toEqual(times.toSorted((x, y) => x - y));
});

test("the trace has the file calls of all processes in the order of their times, and does not change the run", async () => {
  const tested = counter("exclusive", { faults: { participants: ["pause"] } });
  const { result, trace } = await execute(tested, { seed: "1" }, { isTracing: true });
  expect((await run(tested, { seed: "1" })).digest).toBe(result.digest);
  let holder = null;
  const holders = new Set();
  for (const { action, host, data } of trace.filter(({ data }) => data?.path === "/tmp/lock")) {
    if (action === "disk.open") expect(data.result).toBe(holder === null ? "ok" : "EEXIST");
    if (action === "disk.open" && data.result === "ok") holders.add((holder = host));
    if (action !== "disk.unlink") continue;
    expect(host).toBe(holder);
    holder = null;
  }
  expect(holders.size).toBe(3);
});

test.each(["spin", "spin-until"])("a correct program that waits with %s is unknown, and never fails", async (lock) => {
  const results = await runsOf(counter(lock, lock === "spin" ? { limits: LIMITS } : {}), lock === "spin" ? 5 : 2);
  expect(results.map(({ verdict }) => verdict)).not.toContain("failed");
  expect(results.map(problemsOf).join()).toMatch(
    /blocking-wait: n\d waits in a synchronous loop for \/tmp\/lock, which n\d/,
  );
  if (lock === "spin-until")
    expect(results.map(problemsOf).join()).toMatch(/The run then violated calls-succeed, .* never free/);
});

test("different calls on the file of another process are no wait, so a failure after them counts", async () => {
  const model = { initial: () => ({}), scan: () => null };
  expect(problemsOf(await run(probe("scan", { model }), { seed: "1" }))).toMatch(
    /^linearizable: scan\(\) returned "wrong"/,
  );
});

test("a loop that waits for the exit of another process is unknown", async () => {
  expect(problemsOf(await run(probe("awaitExit", { limits: LIMITS }), { seed: "1" }))).toMatch(
    /^blocking-wait: n1 waits in a synchronous loop for the process 1002 \(n2\)/,
  );
});

test("a scenario lists its machines, and so does a part of a composition", async () => {
  const node = () => guest(new URL("fixtures/neighbours.cjs", import.meta.url));
  const part = scenario({
    name: "neighbours",
    title: "processes list their neighbours",
    settings: { nodes: { kind: "choice", of: [3], about: "three nodes" } },
    machines: { m1: ["n1", "n3", "n4"] },
    node,
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1_000_000, f: "wait", value: null }],
    faults: { kinds: [] },
    checks: [],
    watch: () => ({}),
  });
  const idle = { ...part, name: "idle", machines: undefined, node: () => () => {} };
  for (const tested of [part, compose({ name: "both", title: "two parts", parts: { part, idle } })]) {
    const { prints, result } = await execute(tested, { seed: "1" }, {});
    expect(problemsOf(result)).toMatch(/^something-judged/);
    expect(prints.map(({ text }) => text).sort()).toEqual(["m1: n1,n3", "m1: n1,n3", "n2: n2"]);
  }
});

test("a loop that waits for no other process still fails", async () => {
  expect(problemsOf(await run(probe("loop", { limits: LIMITS }), { seed: "1" }))).toMatch(/^endless-loop/);
});

test("two single callbacks can each see the other's flag", async () => {
  expect(await verdictsOf(probe("flags", { participants: 2 }))).toContain("failed");
});

const sweeper = (MODE) =>
  workload({
    ...COMMON,
    participant: fixture("sweeper", { MODE }),
    writes: { save: () => [], sweep: () => [] },
    calls: 30,
  });

test.each([
  ["sync", /calls-succeed: .*ENOENT.*rename/],
  ["async", /calls-succeed: .*ENOENT.*rename/],
  ["uncaught", /no-uncaught-error: .*ENOENT.*rename/s],
])("a clean-up removes a file that another process creates and renames in one callback (%s)", async (mode, problem) => {
  const failed = (await runsOf(sweeper(mode), 6)).find(({ verdict }) => verdict === "failed");
  expect(problemsOf(failed)).toMatch(problem);
  const { result, trace } = await execute(sweeper(mode), failed.input, { isTracing: true });
  expect(result.digest).toBe(failed.digest);
  const stopped = await execute(sweeper(mode), failed.input, { isTracing: true, untilUs: failed.virtualUs - 1 });
  expect(stopped.trace).toEqual(trace.slice(0, stopped.trace.length));
});

test("a writer that tries again after the clean-up holds, in both orders", async () => {
  expect(await verdictsOf(sweeper("retry"))).toEqual(new Set(["held"]));
});

test("a run whose calls cannot be put in the other order is unknown, and names them", async () => {
  expect((await runsOf(sweeper("statfs"), 6)).map(problemsOf).join()).toMatch(
    /file-race: the run could not be repeated with the unlink of \S+ by n\d before the rename of \S+ by n\d/,
  );
});

test("a database that two processes open is refused by name", async () => {
  expect(problemsOf(await run(probe("sharedDatabase"), { seed: "1" }))).toMatch(
    /^sqlite: SQLite from several processes \(n\d and n\d open \/tmp\/all.db\) cannot run/,
  );
  expect(await verdictsOf(probe("ownDatabase"), 1)).toEqual(new Set(["held"]));
});

test.each([
  [{ m1: ["n1", "db"] }, 'lists "db", which is no host'],
  [{ m1: ["n1"], m2: ["n1"] }, "the host n1 is listed twice"],
  [{ n2: ["n1"] }, "has the name of a host elsewhere"],
  [{ m1: [] }, "machines"],
])("the machines %j are refused", (machines, message) => {
  expect(() => scenario({ ...counter("racy"), machines })).toThrow(message);
});
