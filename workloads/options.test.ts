/** Two names, the bound on a crash's loss, and updates of items. Participants share memory in place of a server. */
import { expect, test } from "vitest";
import { run } from "../run/execute.ts";
import { lock, pubSub, queue, replicas } from "./index.ts";

const SECOND = 1_000_000;
const common = { participants: 2, withinUs: 3 * SECOND, limits: { overtimeUs: 1 } };
const names = ["a", "b"];

async function problemsOf(scenario, settings = {}, faults = []): Promise<string> {
  const input = { seed: "1", settings: { chaosUs: 6 * SECOND, ...settings }, plan: { format: 1, faults } };
  const { properties } = await run(scenario, input);
  return properties.flatMap(({ verdict, reason }) => (verdict === "valid" ? [] : reason)).join("\n");
}

/** Makes the shared state anew for each run, also after the one that learns the timing. */
function sharing(workload, fields, participant) {
  let shared: Map<unknown, unknown>;
  const scenario = workload({ ...common, ...fields, participant: (host) => participant(shared, host) });
  const disk = (context) => {
    shared = new Map();
    return scenario.disk?.(context) ?? {};
  };
  return { ...scenario, disk };
}

test.each([
  [
    queue,
    "at-least-once",
    /got the job "j\d+" from "a", but n\d enqueued it on "b"/,
    /it on "b" .* no worker started it/,
  ],
  [queue, "at-most-once", /from "a"/, /no job that was enqueued on "b"/],
  [pubSub, "exactly-once", /on "a", but it was published on "b"/, /hears nothing on "b"/],
])("each name delivers its own, and nothing else: %#", async (workload, guarantee, crossed, dead) => {
  const routing = (route, hasTwoNames = true) => {
    const scenario = sharing(workload, { names, guarantee, participants: 1 }, (listeners) => {
      const send = (text, name) => void listeners.get(route(name))?.(text);
      const listen = (listener, name) => void listeners.set(name, listener);
      return { enqueue: send, publish: send, work: listen, subscribe: listen };
    });
    return problemsOf(scenario, { hasTwoNames });
  };
  expect(await routing((name) => name)).toBe("");
  expect(await routing(() => "a", false)).toBe("");
  expect(await routing(() => "a")).toMatch(crossed);
  expect(await routing((name) => name === "a" && name)).toMatch(dead);
});

test("without names, a function gets no further argument, and no second name is called untested", async () => {
  const counts = new Set();
  const note = (...given) => void counts.add(given.length);
  const { happened } = await run(queue({ ...common, participant: () => ({ enqueue: note, work: note }) }), {
    seed: "1",
  });
  expect([...counts]).toEqual([1]);
  expect(happened.leftOut.join()).not.toContain("a second queue");
});

test("each lock has its own holders, tokens and bounds", async () => {
  const locking = (release) => {
    const tokens = { a: 0, b: 0 };
    const scenario = sharing(lock, { names, overlapUs: 0, keptUs: SECOND, grantedWithinUs: 1 }, (held) => ({
      acquire: (_, name) => !held.has(name) && held.set(name) && name,
      release: (name) => release(held, name),
      token: (name) => ++tokens[name],
    }));
    return problemsOf(scenario, { hasTwoNames: true });
  };
  expect(await locking((held, name) => held.delete(name))).toBe("");
  expect(await locking((held) => held.clear())).toMatch(/Lock "[ab]": n1 and n2 held at the same time/);
});

test("a crash may lose only the edits that the store has had no time for", async () => {
  const lossOf = (durableAfterUs, ...faults) => {
    const scenario = sharing(replicas, { participants: 1, durableAfterUs }, (stored, { timers }) => ({
      edit: (item) => void timers.after(2 * SECOND, () => void stored.set(item)),
      read: () => stored.keys(),
    }));
    const operations = () =>
      Array.from({ length: 50 }, (_, i) => ({ process: 0, afterUs: 100_000, f: "edit", value: `e${i}` }));
    const kill = { kind: "kill", hosts: ["n1"], atUs: 5 * SECOND, forUs: 1_000 };
    return problemsOf({ ...scenario, operations }, {}, [...faults, kill]);
  };
  const fault = { hosts: ["n1"], atUs: 3 * SECOND, forUs: 2.5 * SECOND };
  expect(await lossOf(2.1 * SECOND)).toBe("");
  expect(await lossOf(1.8 * SECOND)).toContain("is on no replica");
  expect(await lossOf(2.1 * SECOND, { ...fault, kind: "pause" })).toBe("");
  expect(await lossOf(1.8 * SECOND, { ...fault, kind: "disk-slow", factor: 100, forUs: 1_000 })).toBe("");
});

test("an update that meets a removal leaves the item gone or whole", async () => {
  const merging = (merge, more = {}) => {
    const scenario = sharing(replicas, { hasItemUpdates: true }, (rows, { timers }) => {
      const later = (change) => void timers.after(SECOND, () => void change());
      return {
        edit: (item) => void rows.set(item, { kind: "item" }),
        remove: (item) => later(() => rows.delete(item)),
        updateItem: (item, value) => later(() => merge(rows, item, { ...rows.get(item), value })),
        read: () => rows.keys(),
        readRecords: () => rows,
        ...more,
      };
    });
    return problemsOf(scenario, { updatesItems: true });
  };
  expect(await merging((rows, item, row) => rows.has(item) && rows.set(item, row))).toBe("");
  expect(await merging((rows, item, row) => rows.set(item, { ...row, kind: "item" }))).toBe("");
  expect(await merging((rows, item, row) => rows.set(item, row))).toMatch(/nor whole .* without the field "kind"/);
  expect(await merging(null, { readRecords: () => ({}) })).toContain("it has no record, but read() returns it");
  await expect(merging(null, { readRecords: () => [] })).rejects.toThrow("must return objects by item");
  await expect(merging(null, { updateItem: undefined })).rejects.toThrow("updateItem(item, value) is missing");
});

test.each([
  [queue, { names: ["a", "a"] }, "names: expected two different names"],
  [replicas, { guarantee: "durable", durableAfterUs: 1 }, "durableAfterUs: expected no bound"],
])("a mistaken option is refused: %#", (workload, fields, message) => {
  expect(() => workload({ participant: () => ({}), ...fields })).toThrow(message);
});
