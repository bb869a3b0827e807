import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sweep } from "../../../tests/sweep.ts";
import { applyChecker } from "../../apply.ts";
import { readHistory } from "../../formats/read-history.ts";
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

class Secret {
  #count = 0;
  add() {
    return ++this.#count;
  }
}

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

test("a failure names the calls that made the wrong result, although later calls have replaced it", () => {
  const model = {
    initial: () => ({ value: 0 }),
    set: (state, value) => void (state.value = value),
    add: (state, amount) => void (state.value += amount),
    get: (state) => state.value,
  };
  const sets = [2000, 3000, 4000, 5000, 6000, 7000].map((value) => ["set", value]);
  const { evidence } = check(model, [["set", 1000], ["set", 9000], ["add", 8], ...sets, ["get", null, 1008]]);
  const named = evidence.proof.filter(({ call }) => evidence.named.calls.includes(call));
  expect(named.map(({ f, input }) => `${f} ${input}`)).toEqual(["set 1000", "add 8", "set 7000"]);
});

test("if open calls would change the expected result, the failure says so, and names them", () => {
  const model = { initial: () => ({ count: 0 }), take: (state) => ++state.count, peek: (state) => state.count };
  const takes = [2, 3, 4, 6].map((result) => ["take", null, result, 9]);
  const { evidence } = check(model, [["take", null, 1], ...takes, ["peek", null, 5]]);
  expect(evidence.lines[0]).toMatch(/returns \d before the concurrent calls, and no order of those fits all results$/);
  expect(evidence.named.calls).toContain(4);
});

test("a failure has the call, both results, and only the calls that changed the expected one", () => {
  const model = { initial: () => new Map(), put: (all, k, v) => void all.set(k, v), get: (all, k) => all.get(k) };
  const { evidence } = check(model, [
    ["put", ["a", 1]],
    ...Array.from({ length: 6 }, () => ["put", ["b", 2]]),
    ["get", "a", 2],
  ]);
  expect(evidence.lines).toEqual([
    'get("a") returned 2, but the model returns 1',
    `The model's state was {"a":1,"b":2}.`,
  ]);
  expect(evidence.proof.map(({ id }) => id)).toEqual([0, 7]);
  expect(evidence).toMatchObject({
    kinds: ["a result of get differs from the model"],
    formerKind: "a result differs from the model",
  });
});

test("a failure lists a call that overlaps its cause, and all calls of a small history", () => {
  const model = { ...queue, touch() {} };
  const proofOf = (calls) => check(model, calls).evidence.proof.map(({ f }) => f);
  const turns = items.slice(0, 6).flatMap((item) => [
    ["enq", item],
    ["deq", null, item],
  ]);
  expect(proofOf([...turns.slice(0, -1), ["touch", null, null, 1], turns.at(-1), ["all", null, [5]]])).toContain(
    "touch",
  );
  expect(
    proofOf([
      ["touch", null],
      ["all", null, [5]],
    ]),
  ).toEqual(["touch", "all"]);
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
  expect(check(model, calls, { budget }).reason).toMatch(/out of steps, with 30 unanswered calls.*shorter runs/s);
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
  [{ enq: () => async () => true }, "found a promise"],
  [{ enq: () => ({ pattern: /a/ }) }, "holds a RegExp, which has no public fields"],
  [{ enq: (all) => all.push(all) && all }, "contains itself"],
  [
    { initial: () => new Secret(), enq: (it) => it.add() },
    "instance of Secret, whose private members cannot be copied",
  ],
  [
    {
      initial: (count = 0) => ({
        get count() {
          return count;
        },
      }),
    },
    "the accessor count",
  ],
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

class Lru extends Map {
  constructor(capacity) {
    super();
    this.capacity = capacity;
  }
  set(key, value) {
    super.set(key, value);
    if (this.size > this.capacity) this.delete(this.keys().next().value);
  }
}
class Ring extends Array {
  constructor(capacity) {
    super();
    this.capacity = capacity;
  }
}
const LIMIT = Symbol("limit");
const keepLast = (list, count) => void list.splice(0, list.length - count);

test.each([
  ["a subclass of Map", () => new Lru(9), (it, item) => it.set(item, item), (it) => it.size],
  [
    "a subclass of Array",
    () => new Ring(9),
    (it, item) => it.push(item) && keepLast(it, it.capacity),
    (it) => it.length,
  ],
  [
    "a list with a field",
    () => Object.assign([], { max: 9 }),
    (it, item) => it.push(item) && keepLast(it, it.max),
    (it) => it.length,
  ],
  [
    "a getter",
    () => ({
      all: [],
      get size() {
        return Math.min(this.all.length, 9);
      },
    }),
    (it, item) => void it.all.push(item),
    (it) => it.size,
  ],
  [
    "a symbol",
    () => ({ [LIMIT]: [] }),
    (it, item) => it[LIMIT].push(item) && keepLast(it[LIMIT], 9),
    (it) => it[LIMIT].length,
  ],
])("a state with %s is copied whole", (_, initial, enq, size) => {
  const kindWith = (last) =>
    check({ initial, enq, size }, [
      ["enq", -1, LOST],
      ["size", null, 0],
      ...items.map((item) => ["enq", item]),
      ["size", null, last],
    ]).kind;
  expect([kindWith(9), kindWith(30)]).toEqual(["valid", "invalid"]);
});

test.each([
  [true, (jobs) => (job) => jobs.find((each) => each === job)],
  [true, (jobs) => (job) => jobs.join().match(job)],
  [true, (jobs) => (job) => job && job === jobs[0]],
  [false, (jobs) => (job) => void jobs.push(job)],
  [false, (jobs) => (job) => (jobs[1] = job)],
  [false, () => () => {}],
])("a predicate that may mean no by a falsy value gets a warning: %s (%#)", (isWarned, sample) => {
  const { kind, warnings = [] } = check({ ...queue, sample }, [
    ["enq", 7],
    ["sample", null, 0],
  ]);
  expect([kind, /model.sample: .*Only false rejects/.test(warnings.join())]).toEqual(["valid", isWarned]);
});

const auction = {
  initial: () => new Set(),
  open:
    (lots) =>
    ({ id }) =>
      !lots.has(id) && lots.add(id),
  bid: (lots, id) => lots.has(id),
  keyOf: ({ f, args, result }) => (f === "open" ? result?.id : args[0]),
};
const [OPENED, UNANSWERED] = [
  ["open", null, { id: 1 }],
  ["open", null, LOST],
];

test.each([
  ["valid", [UNANSWERED, ["bid", 2, true]]],
  ["valid", [UNANSWERED, ["bid", 3, true], UNANSWERED, ["bid", 2, true]]],
  ["unknown", [UNANSWERED, ["bid", 2, true], ["bid", 3, true]]],
  ["invalid", [["bid", 2, true], UNANSWERED]],
  ["invalid", [UNANSWERED, ["bid", 1, false]]],
  ["invalid", [UNANSWERED, ["bid", 2, true], ["bid", 2, false]]],
])("a call that has lost its key can serve one key: %s (%#)", (kind, calls) => {
  expect(check(auction, [OPENED, ...calls]).kind).toBe(kind);
});

const recorded = {
  initial: () => ({ value: null, total: 0, items: new Set(), jobs: new Set([7]) }),
  claim: ({ jobs }, id) => (jobs.delete(id) ? id : null),
  dequeue: () => "empty",
  add: ({ items }, item) => void items.add(item),
  list: ({ items }) => ({ items }),
  inc: (state, by) => (state.total += by),
  write: (state, value) => void (state.value = value),
  cas: (state, from, to) => state.value === from && (state.value = to) === to,
  read: (state) => state.value,
};

test.each([
  ["valid", "claim 7 7; claim 7 nil"],
  ["invalid", "claim 7 7; claim 7 7"],
  ["invalid", "claim 8 8; claim 9 nil"],
  ["invalid", "read 5 5"],
  ["valid", "write 1 1; cas [1,2] [1,2]; cas [1,3] false; read nil 2"],
  ["valid", "dequeue nil :empty"],
  ["valid", "add 2 2; add 10 10; list nil {:items,#{2,10}}"],
  ["invalid", "add 2 2; add 10 10; list nil {:items,[2,2]}"],
  ["valid", "inc 1.5 1.5; inc 1.0 2.5; inc 1/2 3.0"],
  ["valid", "write [7,1] [7,1]; read [8,nil] [8,nil]; read [7,nil] [7,1]"],
  ["invalid", 'write :a :a; read nil "a"'],
  ["invalid", "write 9007199254740993 9007199254740993; read nil 9007199254740992"],
])("a history in EDN is %s: %s", (kind, text) => {
  const lines = text.split("; ").flatMap((call) => {
    const [f, input, output] = call.split(" ");
    return [
      ["invoke", input],
      ["ok", output],
    ].map(([type, value]) => `{:process 0, :type :${type}, :f :${f}, :value ${value}}\n`);
  });
  expect(applyChecker(plainChecker(recorded, "model"), readHistory(lines, {}), {}).kind).toBe(kind);
});

test("a model of functions without state may begin with null", () => {
  const doubling = { initial: () => null, double: (_, n) => 2 * n };
  expect([4, 5].map((result) => check(doubling, [["double", 2, result]]).kind)).toEqual(["valid", "invalid"]);
});
