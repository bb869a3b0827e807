import { expect, test } from "vitest";
import { validVerdict } from "../../run/checks.ts";
import { execute, run } from "../../run/execute.ts";
import { keyValue } from "../../workloads/index.ts";
import { kindsOf } from "../failures/signature.ts";
import { failingOf } from "./failing.ts";
import { detailsOf, localBatchRunner } from "./local-batch-runner.fixture.ts";
import { everyPass } from "./passes.ts";
import { shrink } from "./shrink.ts";

async function shrunkOf(subject, input) {
  const details = await detailsOf(execute, subject, input);
  const limits = { pass: everyPass(subject), isBrief: true };
  const as = { scenario: { name: subject.name, file: null } };
  return shrink(localBatchRunner(execute, subject), as, failingOf(details), kindsOf(details), limits);
}

/** A store in the memory of one participant, which acknowledges and drops the writes that `isLost` selects. */
function store(isLost) {
  const participant = () => {
    const values = new Map();
    return { read: (key) => values.get(key), write: (key, value) => void (isLost(key) || values.set(key, value)) };
  };
  return keyValue({ participant, participants: 1 });
}

const CALM = { seed: "1", settings: { hasFaults: false, healing: "all", hasBulk: false } };

test("a failure among the closing calls is shrunk to the calls that it needs, and holds after the fix", async () => {
  const { smallest, record } = await shrunkOf(
    store((key) => key === "last"),
    CALM,
  );
  expect(record.after).toMatchObject({ faults: 0, operations: 2 });
  expect(record.after.closingCalls).toBeUndefined();
  const calls = smallest.details.history.filter(({ type }) => type === "invoke");
  expect(calls.map(({ f, key }) => `${f} ${key}`)).toEqual(["write last", "read last"]);
  const fixed = await run(
    store(() => false),
    smallest.input,
    { soleProperty: "linearizable" },
  );
  expect(fixed.verdict).toBe("held");
});

test("a check that needs the final reads keeps them", async () => {
  const subject = store((key) => key === "last");
  const atTheEnd = { name: "at-the-end", needsFinal: true, check: () => validVerdict("at-the-end", 1) };
  const { smallest } = await shrunkOf({ ...subject, checks: [...subject.checks, atTheEnd] }, CALM);
  expect(smallest.input).toMatchObject({ hasClosingCalls: false, workload: [{ f: "write", key: "last" }] });
  expect(smallest.details.history.at(-1)).toMatchObject({ type: "ok", f: "read", key: "last" });
});

test("a failure that needs a call of the catch-up phase does not keep all remaining operations", async () => {
  const step = (f, afterUs, value = null) => ({ process: 0, afterUs, f, key: "k0", value });
  const others = Array.from({ length: 30 }, (_, i) => ({ ...step("write", 200_000, `v${i + 2}`), key: "k1" }));
  const workload = [step("write", 1000, "v1"), step("read", 3_000_000), ...others];
  const input = { ...CALM, settings: { ...CALM.settings, chaosUs: 1_000_000 }, workload };
  const { record } = await shrunkOf(
    store((key) => key === "k0"),
    input,
  );
  expect(record.signatures[0].anomaly).toBe("lost write");
  expect(record.after.operations).toBeLessThanOrEqual(3);
  expect(record.attempts).toBeLessThan(100);
});

test("a final read that only observes the failure is counted", async () => {
  const workload = [{ process: 0, afterUs: 1000, f: "write", key: "k0", value: "v1" }];
  const { record } = await shrunkOf(
    store((key) => key === "k0"),
    { ...CALM, workload },
  );
  expect(record.after).toMatchObject({ operations: 1, closingCalls: 2 });
  expect(record.before).toMatchObject({ operations: 1, closingCalls: 2 });
});

test("the closing calls before the violation of an invariant are counted", async () => {
  const n1 = (host) => host.observe("state", () => ({ isUp: true }));
  const participant = () => ({ read: () => null, write: () => {} });
  const invariants = { few: ({ calls }) => calls.length < 2 };
  const { record } = await shrunkOf(keyValue({ servers: { n1 }, participant, participants: 1, invariants }), {
    ...CALM,
    workload: [],
  });
  expect(record.after).toMatchObject({ operations: 0, closingCalls: 2 });
});
