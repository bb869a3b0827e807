/** The final operations: their pauses, their deadline, and their shape. */
import { expect, test } from "vitest";
import { invalidVerdict, validVerdict } from "../checks.ts";
import { linearizable, satisfies } from "../named-checks.ts";
import { execute, run } from "../execute.ts";
import { type ScenarioDefinition, scenario } from "../scenario.ts";

const SECOND = 1_000_000;
const seed = "1";
const read = (afterUs: number) => () => [{ process: 0, afterUs, f: "read", value: null }];

/** Reads fail until `readyUs`. The faults end at 1.6 s, and the final operations begin a second later. */
function replica(readyUs: number, more: Partial<ScenarioDefinition>) {
  return scenario({
    name: "replica",
    title: "a replica in backoff",
    settings: { chaosUs: { kind: "choice", of: [SECOND], about: "short" } },
    node: () => () => {},
    client: (host) => ({
      invoke: async ({ f }) => ({ type: f === "read" && host.clock.monotonicUs() < readyUs ? "fail" : "ok" }),
    }),
    operations: () => [{ process: 0, afterUs: 0, f: "ping", value: null }],
    faults: { kinds: [] },
    checks: [{ name: "any", check: ({ history }) => validVerdict("any", history.length) }],
    ...more,
  });
}

test("the pause of a final operation does not count against the deadline", async () => {
  expect((await run(replica(15 * SECOND, { finalOperations: read(30 * SECOND) }), { seed })).verdict).toBe("held");
});

test("after a long pause, an operation that fails without an error text is tried again in time", async () => {
  const { result, history } = await execute(replica(40 * SECOND, { finalOperations: read(30 * SECOND) }), { seed });
  expect(result.verdict).toBe("held");
  expect(history.find(({ type }) => type === "fail")).not.toHaveProperty("error");
});

test("limits.finalUsMax is the deadline", async () => {
  const slow = replica(15 * SECOND, { finalOperations: read(0) });
  const { properties } = await run(slow, { seed });
  expect(properties.find(({ name }) => name === "final-reads")?.reason).toMatch(
    /^After 10000 ms .*raise limits.finalUsMax/s,
  );
  expect((await run(scenario({ ...slow, limits: { finalUsMax: 14 * SECOND } }), { seed })).verdict).toBe("held");
});

test("a pause that the workload had begun does not cut that of a final operation short", async () => {
  const operations = () => [0, 5 * SECOND].map((afterUs) => ({ process: 0, afterUs, f: "ping", value: null }));
  const { history } = await execute(replica(0, { operations, finalOperations: read(30 * SECOND) }), { seed });
  expect(history.at(-1)).toMatchObject({ f: "read", timeUs: 32_600_000 });
});

test.each([
  ["finalOperations", (process) => [{ process, afterUs: 0, f: "read", value: null }], /process: .*\n.*\(context\)/],
  ["livenessOperations", (process) => [{ process, f: "read", value: null }], /afterUs: .*\n.*\(process, context\)/],
])("malformed %s are refused before the run, and again from its input", async (field, make, message) => {
  const malformed = replica(0, { [field]: make });
  const result = await run(malformed, { seed });
  expect(result).toMatchObject({
    events: 0,
    properties: [{ name: "scenario-error", reason: expect.stringMatching(message) }],
  });
  expect(await run(malformed, result.input)).toEqual(result);
});

test("final operations may depend on what the run has shown", async () => {
  let holder: number | undefined;
  const watch = () => {
    holder = 1;
    return {};
  };
  const finalOperations = () => [{ process: holder!, afterUs: 0, f: "read", value: { holder: holder! } }];
  expect((await run(replica(0, { watch, finalOperations }), { seed })).verdict).toBe("held");
});

test("a check that needs the final operations is unknown without them, and any other still decides", async () => {
  const lost = { name: "own", check: () => invalidVerdict("own", 1, ["1 is lost."]) };
  const stuck = replica(Number.POSITIVE_INFINITY, {
    operations: () => [{ process: 0, afterUs: 0, f: "enqueue", value: 1 }],
    livenessOperations: (process) => (process === 0 ? read(SECOND)() : []),
    finalOperations: () => [{ process: 0, afterUs: 0, f: "drain", value: null }],
    checks: [satisfies("total-queue"), lost, { ...lost, name: "safety", needsFinal: false }],
  });
  const verdictsOf = async (more: Partial<ScenarioDefinition>) => {
    const { properties } = await run(scenario({ ...stuck, ...more }), { seed });
    return properties.map(({ name, verdict }) => `${name} ${verdict}`).join(", ");
  };
  expect(await verdictsOf({})).toBe("safety invalid, liveness invalid, total-queue unknown, own unknown");
  expect(await verdictsOf({ checksNeedFinal: false })).toBe(
    "own invalid, safety invalid, liveness invalid, total-queue unknown",
  );
  expect(await verdictsOf({ checks: [lost], finalOperations: () => [] })).toBe("own invalid, liveness invalid");
  expect(await verdictsOf({ checks: [lost], livenessOperations: () => [], finalOperations: read(SECOND) })).toBe(
    "final-reads invalid, own unknown",
  );
  expect(linearizable("register").needsFinal).toBe(false);
  const checks = [satisfies("kafka", { "polled-to-end": true })];
  expect(await verdictsOf({ checks })).toBe("liveness invalid, kafka unknown");
  expect(satisfies("kafka", { "polled-to-end": false }).needsFinal).toBe(false);
});

test("retries back off, notice a recovery just before the deadline, and report the last error", async () => {
  const more = { livenessOperations: read(0), limits: { livenessUsMax: 100 * SECOND } };
  const { verdict, operations } = await run(replica(101.4 * SECOND, more), { seed });
  expect([verdict, operations.fail < 200]).toEqual(["held", true]);
  const client = () => ({ invoke: () => Promise.reject(new Error("locked")) });
  const { verdicts } = await execute(replica(0, { ...more, client }), { seed });
  expect(verdicts.at(-1)).toMatchObject({ verdict: { evidence: { errors: ["last error: Error: locked"] } } });
});
