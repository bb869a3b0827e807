/** The writes that follow the final reads are in the history, and are read. */
import { expect, test } from "vitest";
import { compose } from "../../run/compose/compose.ts";
import { counter, keyValue, pubSub, queue, replicas, set, transactions, uniqueIds, workload } from "../index.ts";
import { callLogOf } from "./call-log.ts";
import { never, outcomeOf, QUICK } from "./calls.fixture.ts";

const ONE = { ...QUICK, participants: 1, stress: false };
const isLast = (host) => callLogOf(host.boot).run.hasReadFinally;

/** Returns a participant that keeps a list. `instead` replaces the appends that follow the final reads. */
const listing = (functionsOf, instead) => (host) => {
  const list = [];
  return functionsOf((item) => (instead && isLast(host) ? instead(host) : void list.push(item)), list, host);
};
const ofSet = (add, list) => ({ add, read: () => list });
const ofKeys = (append, list) => ({
  write: (key, value) => append([key, value]),
  read: (key) => list.findLast(([each]) => each === key)?.[1],
});
const ofTransactions = (append, list) => ({
  transact: (steps) =>
    steps.map(({ f, key, value }) =>
      f === "append" ? append([key, value]) : list.flatMap(([each, element]) => (each === key ? element : [])),
    ),
});
const ofQueue = (enqueue, list, host) => ({
  enqueue,
  async work(handle) {
    for (;;) await (list.length > 0 ? handle(list.shift()) : host.timers.sleep(100_000));
  },
});
const ofTopic = (publish, list, host) => ({ publish, subscribe: ofQueue(publish, list, host).work });
const CALLS = { writes: { add: (_, { unique }) => [unique] }, reads: { read: () => [] } };
const model = { initial: () => [], add: (list, item) => void list.push(item), read: (list) => list };
const assert = (calls, finals) =>
  calls.every(({ f, args }) => f !== "add" || finals.every(({ result }) => result.includes(args[0])));
const composed = (definition) => compose({ name: "both", title: "one part", parts: { tags: set(definition) } });

test.each([
  ["set-full", set, ofSet, {}],
  ["linearizable", keyValue, ofKeys, {}],
  ["keys-converge", keyValue, ofKeys, { guarantee: "eventual" }],
  ["counter-bounds", counter, (add, list) => ({ add, read: () => list.reduce((x, y) => x + y, 0) }), {}],
  ["unique-ids", uniqueIds, (add, list) => ({ generate: () => add(0) ?? list.length }), {}],
  ["list-append", transactions, ofTransactions, { guarantee: "strict-serializable" }],
  ["replicas-converge", replicas, (edit, list) => ({ edit, read: () => list }), {}],
  ["jobs-finish", queue, ofQueue, {}],
  ["messages-arrive", pubSub, ofTopic, { guarantee: "at-least-once" }],
  ["linearizable", workload, ofSet, { ...CALLS, model }],
  ["assert", workload, ofSet, { ...CALLS, assert }],
  ["set-full", composed, ofSet, {}],
])("%s finds a last write that has no effect: %#", async (property, make, functionsOf, more) => {
  const outcomeWith = (instead) => outcomeOf(make({ ...ONE, ...more, participant: listing(functionsOf, instead) }));
  expect((await outcomeWith(null)).verdict).toBe("held");
  expect((await outcomeWith(() => {})).kinds[0]).toContain(property);
});

test("a last write that hangs does not make the checks blame the reads that never followed it", async () => {
  const { kinds, properties } = await outcomeOf(
    workload({ ...ONE, ...CALLS, assert, participant: listing(ofSet, never) }),
  );
  expect(kinds).toEqual(["writes-answer: add() no longer responds"]);
  expect(properties).toContainEqual(expect.objectContaining({ name: "assert", verdict: "valid" }));
});

test("a last write that ends its process at every attempt fails", async () => {
  const exit = (host) => host.exit("process.exit(1)") ?? never();
  const { kinds } = await outcomeOf(set({ ...ONE, participant: listing(ofSet, exit) }));
  expect(kinds).toContainEqual(expect.stringMatching(/^writes-answer/));
});
