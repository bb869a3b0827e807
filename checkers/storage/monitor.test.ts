import fc from "fast-check";
import { expect, test } from "vitest";
import { CommitLog, valueAt } from "./commit-log.ts";
import { StorageMonitor } from "./monitor.ts";

const moment = { timeUs: 0, host: "n1", incarnation: 1, isQuarantined: false };
const put = (key, value) => ({ type: "put", space: "s", key, value });

/** Steps are records of calls, `{ commit }` and `{ damage }`. Returns the violated properties. */
function violated(steps, isVisibleInOrder = true) {
  const monitor = new StorageMonitor({ isVisibleInOrder });
  for (const step of steps.flat()) {
    if (step.damage) monitor.damage(step.damage);
    else if (step.commit) monitor.listens["storage-commit"]({ changes: step.commit }, moment);
    else monitor.listens["storage-call"](step, moment);
  }
  return monitor.violations.map(({ property }) => property);
}

const ordered = (id, ...changes) => [{ type: "submit", id, changes }, { commit: changes }];
const write = (id, isSynced, ...changes) => [...ordered(id, ...changes), { type: "written", id, isSynced }];
const got = (id, key, value) => ({ type: "got", id, space: "s", key, value });
const get = (id, key, value) => [{ type: "begin", id }, got(id, key, value)];
const scan = (id, ...entries) => [
  { type: "begin", id },
  { type: "scanned", id, space: "s", from: "", to: "y", isReverse: false, entries },
];
const recovered = (...entries) => ({ type: "recovered", contents: { s: entries } });
const two = [write(1, true, put("a", "1;")), write(2, false, put("a", "2;"), put("b", "3;"))].flat();
const corruption = { type: "error", code: "CORRUPTION", message: "", isFromDisk: false };

test.each([
  ["an unsynced batch is lost whole", [two, recovered(["a", "1;"])], []],
  ["half a batch survives", [two, recovered(["a", "2;"])], ["recovers-a-prefix"]],
  ["a synced write is lost", [two, recovered()], ["synced-writes-survive"]],
  [
    "a flushed write is lost",
    [two, { type: "begin", id: 3 }, { type: "flushed", id: 3 }, recovered(["a", "1;"])],
    ["synced-writes-survive"],
  ],
  [
    "a lost batch comes back",
    [two, recovered(["a", "1;"]), recovered(["a", "2;"], ["b", "3;"])],
    ["recovers-a-prefix"],
  ],
  ["a damaged log loses its end", [two, { damage: "log-tail" }, recovered()], []],
  ["other damage loses a synced write", [two, { damage: "media" }, recovered()], ["synced-writes-survive"]],
  ["a read is stale", [two, get(3, "a", "1;")], ["reads-are-current"]],
  ["reads overlap a write", [ordered(1, put("a", "1;")), get(2, "a", null), get(3, "a", "1;")], []],
  [
    "a read sees half a batch",
    [ordered(1, put("a", "1;"), put("b", "2;")), get(2, "a", "1;"), get(3, "b", null)],
    ["reads-are-current"],
  ],
  ["a scan misses a key", [two, scan(3, ["a", "2;"])], ["reads-are-current"]],
  ["a scan repeats a key", [two, scan(3, ["a", "2;"], ["a", "2;"])], ["scans-are-ordered"]],
  ["a scan leaves its range", [scan(3, ["z", "2;"])], ["scans-are-ordered"]],
  [
    "a snapshot sees a later write",
    [{ type: "begin", id: 9 }, { type: "pinned", id: 9 }, two, got(9, "a", "1;")],
    ["snapshots-are-stable"],
  ],
  ["a commit has no caller", [{ commit: [put("a", "1;")] }], ["commit-was-submitted"]],
  [
    "a write has no commit",
    [
      { type: "submit", id: 1, changes: [put("a", "1;")] },
      { type: "written", id: 1, isSynced: false },
    ],
    ["acknowledged-was-committed"],
  ],
  [
    "a swap replaces another value",
    [two, ordered(3, put("a", "4;")), { type: "written", id: 3, isSynced: false, previous: "1;" }],
    ["reads-are-current"],
  ],
  ["a sound disk gives an error", [corruption], ["errors-have-a-cause"]],
  ["a damaged disk gives an error", [{ damage: "media" }, corruption], []],
  [
    "a lying disk returns old and merged values",
    [two, { damage: "undetectable" }, get(3, "a", "1;"), get(4, "a", "1;2;")],
    [],
  ],
  [
    "a lying disk returns another key's value",
    [two, { damage: "undetectable" }, get(3, "a", "3;")],
    ["no-invented-value"],
  ],
])("%s", (_name, steps, properties) => {
  expect(violated(steps)).toEqual(properties);
});

test("only an engine with snapshots must make commits visible in order", () => {
  const steps = [ordered(1, put("a", "1;")), write(2, false, put("b", "2;")), get(3, "a", null)];
  expect(violated(steps, true)).toEqual(["reads-are-current"]);
  expect(violated(steps, false)).toEqual([]);
});

test("the log agrees with a map after every commit, and recognizes each prefix", () => {
  const key = fc.constantFrom("a", "b", "c", "d");
  const type = fc.constantFrom("put", "delete", "merge", "delete-range");
  const change = fc.record({ type, space: fc.constant("s"), key, end: key, value: fc.constantFrom("x", "y", "") });
  const property = fc.property(fc.array(fc.array(change, { maxLength: 3 })), (batches) => {
    const log = new CommitLog();
    const states = [new Map()];
    for (const batch of batches) {
      const state = new Map(states.at(-1));
      for (const { type, key, end, value } of batch) {
        if (type === "put" || type === "merge")
          state.set(key, (type === "merge" ? (state.get(key) ?? "") : "") + value);
        else
          for (const each of state.keys())
            if (type === "delete" ? each === key : each >= key && each < end) state.delete(each);
      }
      states.push(state);
      log.append(batch);
    }
    for (const [position, state] of states.entries()) {
      for (const each of "abcd") expect(valueAt(log.versions("s", each), position)).toBe(state.get(each) ?? null);
      const closest = log.closest({ s: [...state] });
      expect(closest.differing).toEqual([]);
      expect(closest.position).toBeGreaterThanOrEqual(position);
    }
  });
  fc.assert(property, { seed: 1 });
});
