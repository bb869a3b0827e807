import { expect, test } from "vitest";
import { formatJunit } from "../../cli/report/junit.ts";
import { gapRemarks } from "../../cli/report/untested.ts";
import { run } from "../../run/execute.ts";
import { satisfies } from "../../run/named-checks.ts";
import { scenario } from "../../run/scenario.ts";
import { redisServer } from "../../runtime/guests/emulators.ts";
import { guest } from "../../runtime/guests/guest.ts";
import { keyValue, replicas } from "../../workloads/index.ts";
import { numberedSeeds, planRuns } from "../runs/run-plan.ts";
import { Aggregate } from "./aggregate.ts";
import { compose } from "../../run/compose/compose.ts";
import { conclude } from "./conclude.ts";

const steps = (...names) => names.map((f) => ({ process: 0, afterUs: 300_000, f, value: f === "add" ? 0 : null }));
const answering = (outcome) => () => ({ invoke: async ({ f }) => (f === "cas" ? outcome : { type: "ok", value: 0 }) });
const BASE = {
  ...{ name: "s", title: "s", node: () => () => {}, faults: { kinds: [] }, client: answering({ type: "fail" }) },
  operations: () => steps("add", "read"),
  checks: [satisfies("counter-bounds")],
  leftOut: [],
};

/** A campaign with a run for each change of the scenario. Its report must not depend on their order. */
async function campaign(changes) {
  const all = changes.map((change) => scenario({ ...BASE, ...change }));
  const lines = [];
  for (const [i, each] of all.entries())
    lines.push({ ...(await run(each, { seed: `${i}` })), unstruck: {}, wallMs: 1, repro: null });
  const scenarios = [{ ref: { name: "s", file: "s.mjs" }, scenario: all[0] }];
  const plan = planRuns({ first: [], seeds: numberedSeeds("", 0, all.length), scenarios, inputOf: () => ({}) });
  const [report, reversed] = [lines, lines.toReversed()].map((ordered) => {
    const aggregate = new Aggregate(["s"]);
    for (const line of ordered) aggregate.add(line);
    return conclude({ plan, aggregate, stopReason: null, wallMs: 1 }).report;
  });
  expect(JSON.stringify(reversed)).toBe(JSON.stringify(report));
  expect(formatJunit(report).includes("<error")).toBe(report.verdict === "unknown");
  return [report.verdict, ...(report.vacuous ?? []), ...gapRemarks(report.scenarios)].join("\n");
}

const times = (count, change) => Array(count).fill(change);
const readOnly = { operations: () => steps("read") };
const withCas = { operations: () => steps("add", "read", "cas") };
const caught = { ...withCas, client: answering({ type: "info", error: "TypeError: x" }) };
const passing = [{ name: "c", check: () => ({ kind: "valid", checker: "c", operations: 1 }) }];
const manyNames = [...Array.from({ length: 100 }, (_, i) => `add${i}`), "cas"];
const crowded = {
  ...caught,
  checks: passing,
  operations: () => steps(...manyNames).map((step) => ({ ...step, afterUs: 1 })),
};
const quoting = (key) => ({ ...withCas, client: answering({ type: "info", error: `TypeError: no key '${key}'` }) });
const thin = { floors: { operationsMin: 3 } };
const reading = (outcome, written = 1) => ({
  operations: () => [{ ...steps("add")[0], value: written }, ...steps("read", "read")],
  client: () => ({ invoke: async ({ f }) => (f === "read" ? { type: "ok", ...outcome } : { type: "ok" }) }),
  checks: passing,
});
const late = { operations: () => [{ ...steps("add")[0], afterUs: 600e6 }], acceptedGaps: ["workload"] };
const onClients = {
  operations: () => steps("add", "read", "add", "read"),
  faults: { kinds: [], clientKinds: ["kill"] },
  plan: () => ({ format: 1, faults: [{ kind: "kill", hosts: ["c1"], atUs: 1_000_000, forUs: 1000 }] }),
};
const unsynced = {
  ...onClients,
  node:
    () =>
    async ({ disk }) =>
      (await disk.open("/log", { create: true })).write(0, new Uint8Array(1)),
  faults: { kinds: ["kill"], clientKinds: ["kill", "power-loss"] },
};
const mayLosePower = { ...unsynced, faults: { kinds: ["power-loss"], clientKinds: ["kill"] } };
const onlyReading = {
  checks: passing,
  operations: () => ["r", "w"].map((verb) => ({ ...steps("txn")[0], value: [[verb]] })),
  client: () => ({ invoke: async ({ value }) => (value[0][0] === "r" ? { type: "ok" } : value.missing()) }),
};
const ready = (workload, participant) => ({
  ...workload({ name: "s", participants: 1, participant }),
  faults: BASE.faults,
});
const unremovable = ready(replicas, () => {
  const items = [];
  return { edit: (item) => void items.push(item), read: () => items, remove: () => items.missing() };
});
const forgetful = { ...ready(keyValue, () => ({ read: () => null, write() {} })), checks: passing };
const throwing = (error) => ({
  ...onClients,
  acceptedGaps: ["crashes", "operations", "reads"],
  operations: () => steps("cas", "add", "read", "add", "read"),
  client: answering({ type: "info", error }),
  checks: passing,
});
const outages = [
  "Error: read ECONNRESET",
  "Error: Connection is closed.",
  "TimeoutError: x",
  "Error: timeout",
  "Error: timeout of 5ms exceeded",
  "TypeError: fetch failed",
];
const rare = ["Error: busy", "Error: busy", "Error: timeout must be positive", ...outages].map(throwing);
const idle = {
  watch: () => ({ monitors: [{ name: "m", verdict: () => ({ ...passing[0].check(), operations: 0 }) }] }),
};
const part = scenario({ ...BASE, ...idle, acceptedGaps: ["monitors: m"] });
const onNodes = {
  ...onClients,
  faults: { kinds: ["kill"] },
  plan: () => ({ format: 1, faults: [{ ...onClients.plan().faults[0], hosts: ["n1"] }] }),
};
const undecided = {
  checks: [{ name: "c", check: () => ({ kind: "unknown", checker: "c", operations: 0, reason: "budget" }) }],
};

test.each([
  ["reads alone", times(8, readOnly), /^unknown\n.*no successful write/],
  ["reads alone in a few runs", times(2, readOnly), /^held\n.*no successful write/],
  ["an accepted gap", times(8, { ...readOnly, acceptedGaps: ["writes"] }), /^held$/],
  [
    "a caught error in every call",
    times(8, caught),
    /^unknown\nno "cas".*TypeError: x.*\n.*threw this error 8 times .*seed "0"/,
  ],
  ["errors that differ only in their data", ["x", "y"].map(quoting), /note: .* threw this error 2 times/],
  [
    "errors under faults",
    rare,
    /^held\n.*"cas" of s threw this error once in runs with faults \(seed "2": Error: timeout must be positive\), and.*$/,
  ],
  ["timeouts and broken connections", outages.map(throwing), /^held$/],
  ["a mistake that mentions a timeout", [throwing("RpcError: timeout is not defined")], /threw this error once/],
  ["a frequent error under faults", times(8, throwing("Error: not the leader")), /^held$/],
  ["an idle monitor", [idle], /^unknown\nthe monitor "m"/],
  ["an accepted idle monitor", [{ ...idle, acceptedGaps: ["monitors: m"] }], /^held$/],
  ["the same in two parts", [compose({ name: "s", title: "s", parts: { a: part, b: part } })], /^held$/],
  ["an optional monitor", [{ ...idle, optionalMonitors: ["m"] }], /^held$/],
  ["clients without faults", [onNodes], /no client was hit/],
  ["clients that need none", [{ ...onNodes, acceptedGaps: ["clients"] }], /^held$/],
  ["more names than rows", times(8, crowded), /^unknown\nno "\(other operations\)".*TypeError: x/],
  ["a refusal in every call", times(8, withCas), /^held\n.*no "cas" of s succeeded/],
  ["empty reads", times(8, reading({ value: null })), /^unknown\n.*no read that saw a write/],
  ["one read with data", [...times(8, reading({ value: [] })), reading({ value: [0] })], /^held$/],
  ["a constant total", times(8, reading({ value: 100 })), /^held$/],
  ["writes that are all 0", times(8, reading({ value: 0 }, 0)), /^held$/],
  ["reads without an answer", times(8, reading({ type: "info" })), /^unknown\nno "read"/],
  ["no declared writes", times(8, { ...readOnly, floors: { writes: [] } }), /^held$/],
  ["a late workload", times(8, late), /^unknown\n.*never began.*chaosUs\n.*or check operations/],
  ["faults on clients alone", [onClients], /^held\n.*none hit n1/],
  ["faults on the clients of Redis", [{ ...onClients, nodeNames: ["db"], node: () => guest(redisServer) }], /^held$/],
  ["a file that is never synced", [unsynced], /^held\n.*n1, n2, n3 of s wrote to a disk/],
  ["a power loss that no run drew", times(20, mayLosePower), /with a power loss \(run more seeds/],
  ["transactions that throw if they write", [onlyReading], /^unknown\nno write succeeded.*missing is not a function/],
  ["the same with declared writes", [{ ...onlyReading, floors: { writes: ["txn"] } }], /^unknown\nno write succeeded/],
  ["a participant's function that always throws", times(8, unremovable), /^failed$/],
  ["a ready workload's empty reads", times(8, forgetful), /^unknown\n.*Check what the participant's/],
  ["one thin run in ten", [...times(9, {}), thin], /^held\n.*in 1 run, enough-operations.*seed "9"/],
  ["more thin runs", [...times(9, {}), thin, thin], /^unknown\n.*finalOperations/],
  ["one undecided run in ten", [...times(9, {}), undecided], /^unknown$/],
])("the account of %s", async (_, changes, expected) => {
  expect(await campaign(changes)).toMatch(expected);
});

test("a ready workload names an operation that never ran, but no function that its participant may lack", async () => {
  const participant = () => {
    const items = [];
    return { edit: (item) => void items.push(item), read: () => items };
  };
  const edits = steps("edit", "edit", "edit").map((step, i) => ({ ...step, value: `e${i}` }));
  const tooLate = steps("add", "remove").map((step) => ({ ...step, afterUs: 600e6, value: "b1" }));
  const paused = {
    ...ready(replicas, participant),
    operations: () => [...edits, ...tooLate],
    faults: { kinds: ["pause"] },
    plan: () => ({ format: 1, faults: [{ kind: "pause", hosts: ["n1"], atUs: 1_000_000, forUs: 1000 }] }),
  };
  const summary = await campaign(times(8, paused));
  expect(summary).toContain('no "add" of s was invoked by the workload (run more seeds');
  expect(summary).not.toContain('"remove"');
});

test("a misspelt gap is refused", () => {
  expect(() => scenario({ ...BASE, acceptedGaps: ["crash"] })).toThrow(/acceptedGaps\[0\].*crashes/);
});
