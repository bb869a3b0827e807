import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import { applyChecker } from "../../apply.ts";
import { isLinearizable } from "../brute-force.ts";
import { queueModel } from "../models/containers.ts";
import { plainChecker } from "./checker.ts";
import { copyOf, stateOf } from "./data.ts";

const LOST = Symbol("no answer");
const queue = {
  initial: () => [],
  enq: (all, item) => void all.push(item),
  deq: (all) => all.shift(),
  all: (all) => all,
};

/** Call i begins at i seconds, and overlaps with the next `span` calls. */
function operationsOf(calls) {
  return calls.map(([f, input, output = null, span = 0], id) => {
    const isPending = output === LOST;
    const times = { call: id, return: isPending ? Infinity : id + span + 0.5, callUs: id * 1e6 };
    const returnUs = isPending ? -1 : times.return * 1e6;
    return { id, process: id, f, input, output: isPending ? null : output, isPending, ...times, returnUs };
  });
}

function check(model, calls, { budget, hints = [] } = {}) {
  const checker = plainChecker(model, "model", { hints, epochUs: 0, skewUs: 0, firstFaultUs: 0 });
  return applyChecker(checker, { events: [], operations: operationsOf(calls) }, { budget });
}

test("a plain queue has the verdicts of brute force on the built-in one", () => {
  const [item, span] = [fc.nat(2), fc.nat(4)];
  const enq = fc.tuple(fc.constant("enq"), item, fc.constantFrom(null, LOST), span);
  const deq = fc.tuple(fc.constant("deq"), fc.constant(null), fc.constantFrom(0, 1, 2, null, LOST), span);
  const property = fc.property(fc.array(fc.oneof(enq, deq), { maxLength: 7 }), (rest) => {
    const calls = [["enq", 0], ...rest];
    expect(check(queue, calls).kind).toBe(isLinearizable(operationsOf(calls), queueModel()) ? "valid" : "invalid");
  });
  fc.assert(property, { numRuns: sweep(300, 10_000) });
});

test("a failure has the call, both results, and only the calls that changed the expected one", () => {
  const model = { initial: () => new Map(), put: (all, k, v) => void all.set(k, v), get: (all, k) => all.get(k) };
  const { evidence } = check(model, [
    ["put", ["a", 1]],
    ["put", ["b", 2]],
    ["get", "a", 2],
  ]);
  expect(evidence.lines).toEqual([
    'get("a") returned 2, but the model returns 1',
    `The model's state was {"a":1,"b":2}.`,
  ]);
  expect(evidence.proof.map(({ id }) => id)).toEqual([0, 2]);
});

const items = Array.from({ length: 30 }, (_, i) => i);
const lostItems = items.map((item) => ["enq", item, LOST]);
const budget = { stepsMax: 50_000, bytesMax: 10_000_000 };

test("the results show the order of unanswered writes", () => {
  const kept = items.map((i) => (i * 7) % 30).slice(10);
  expect(check(queue, [...lostItems, ["all", null, kept]], { budget }).kind).toBe("valid");
});

test("one result can show the ids of many unanswered calls", () => {
  const model = { initial: () => new Set(), open: (ids) => (id) => !ids.has(id) && ids.add(id), list: (ids) => ids };
  const lost = items.map(() => ["open", null, LOST]);
  expect(check(model, [["open", null, "a"], ...lost, ["list", null, [..."abcdefghijkl"]]]).kind).toBe("valid");
});

test("a hint decides what the search alone cannot", () => {
  const model = { ...queue, text: (all) => all.join() };
  const calls = [...lostItems, ["text", null, items.filter((i) => i % 3).join()]];
  expect(check(model, calls, { budget }).reason).toMatch(/out of steps, with 30 unanswered calls.*isShort/s);
  const hints = [({ id, isPending }) => (isPending && id % 3 === 0 ? Infinity : id)];
  expect(check(model, calls, { budget, hints }).kind).toBe("valid");
});

test.each([
  ["steps", budget],
  ["memory", { stepsMax: 1e9, bytesMax: 2_000_000 }],
])("a large state counts against the %s", (limit, budget) => {
  let calls = 0;
  const model = { initial: () => Array(5000).fill(0), enq: (all) => all.push(calls++), all: () => 0 };
  expect(check(model, [...lostItems, ["all", null, 1]], { budget }).reason).toContain(`ran out of ${limit}`);
  expect(calls).toBeLessThan(200);
});

test("a model accepts a result that it cannot predict, and a lost one proves nothing", () => {
  const model = {
    initial: () => new Set(),
    open:
      (ids) =>
      ({ id }) =>
        !ids.has(id) && ids.add(id),
    list: (ids) => ids,
  };
  const [first, lost] = [
    ["open", null, { id: "b" }],
    ["open", null, LOST],
  ];
  expect(check(model, [first, first]).evidence.lines[0]).toBe('open() returned {"id":"b"}, which the model rejects');
  expect(check(model, [first, lost, ["list", null, ["a", "b"]]]).kind).toBe("valid");
  expect(check(model, [first, lost, ["list", null, []]]).reason).toContain("needs the lost result of open()");
});

test.each([
  [[true, true, false], "valid"],
  [[true, false, false], "valid"],
  [[false, false, false], "invalid"],
  [[true, true, true], "invalid"],
])("a lease that is seen as %j is %s", (answers, kind) => {
  const model = {
    initial: () => ({ end: null }),
    meanwhile(state) {
      if (state.end && this.hasPassed(state.end)) state.end = null;
    },
    lease(state, us) {
      state.end = this.after(us);
    },
    isHeld: ({ end }) => end !== null,
  };
  expect(check(model, [["lease", 2e6], ...answers.map((each) => ["isHeld", null, each])]).kind).toBe(kind);
});

test("a change that may happen cannot be undone", () => {
  const model = {
    ...queue,
    meanwhile(all) {
      if (this.maybe()) all.shift();
    },
  };
  const [full, empty] = [
    ["all", null, [1]],
    ["all", null, []],
  ];
  expect(check(model, [["enq", 1], full, empty]).kind).toBe("valid");
  expect(check(model, [["enq", 1], empty, full]).kind).toBe("invalid");
});

test("a state machine is a model, and each key has its own state", () => {
  const machine = { port: 7000, initial: () => ({ count: 0 }), apply: (state) => ++state.count };
  const calls = ["a", "b"].map((key) => ["submit", key, 1]);
  expect(check(machine, calls).kind).toBe("invalid");
  expect(check({ ...machine, keyOf: ({ args }) => args[0] }, calls).kind).toBe("valid");
});

test("an error of the model counts only if no order avoids it", () => {
  const model = { ...queue, size: (all) => all[0].length };
  expect(
    check(model, [
      ["size", null, 2, 1],
      ["enq", "ab", null, 1],
    ]).kind,
  ).toBe("valid");
  expect(() => check(model, [["size", null, 2]])).toThrow("model.size() threw TypeError");
});

test.each([
  [{ initial: () => 0 }, "expected an object"],
  [{ initial: () => [() => 0] }, "holds a Function"],
  [{ enq: async () => {} }, "found a promise"],
  [{ enq: undefined }, "enq(state, …) is missing"],
  [{ keyOf: () => {} }, "there is no key"],
])("a mistake in the model is named: %#", (change, message) => {
  expect(() => check({ ...queue, ...change }, [["enq", 1]])).toThrow(message);
});

test("states differ in whatever a model can observe, and copies do not", () => {
  const shared = [1];
  const values = [
    [shared, shared],
    [[1], [1]],
    [["1"], [1]],
    new Set([1, 2]),
    new Set([2, 1]),
    new Map([[1, 2]]),
    [new Date(5)],
  ];
  const fingerprints = values.map((each) => stateOf(each).fingerprint);
  expect(new Set(fingerprints).size).toBe(values.length);
  expect(values.map((each) => stateOf(copyOf(each)).fingerprint)).toEqual(fingerprints);
});
