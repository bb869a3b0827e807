import { expect, test } from "vitest";
import { checkHistory, readHistory } from "./index.ts";
import { writesOf } from "./writes.ts";

/** Each operation is "outcome function argument -> result" in JSON, by a process of its own. */
function historyOf(operations: readonly string[]) {
  let index = 0;
  const lines = operations.flatMap((operation, process) => {
    const [, outcome, f, value, result] = /^(\S+) (\S+) (\S+)(?: -> (.*))?$/.exec(operation)!;
    const call = { timeUs: 0, process, f, value: JSON.parse(value) };
    const answer = result === undefined ? {} : { [f === "txn" ? "value" : "result"]: JSON.parse(result) };
    const entries = [
      { ...call, type: "invoke" },
      ...(outcome === "open" ? [] : [{ ...call, type: outcome, ...answer }]),
    ];
    return entries.map((entry) => `${JSON.stringify({ index: index++, ...entry })}\n`);
  });
  return readHistory([lines.join("")]);
}

test.each([
  ["register", "unknown", ["fail write 1", "ok read null"]],
  ["register", "unknown", ["info write 1", "open write 2", "ok read null"]],
  ["register", "valid", ["info write 1", "ok read null -> 1"]],
  ["register", "valid", ["open write 1", "ok read null -> 1"]],
  ["register", "valid", ["ok read null"]],
  ["register", "invalid", ["fail write 1", "ok read null -> 1"]],
  ["cas-register", "unknown", ["fail write 1", "ok cas [1,2] -> false"]],
  ["kv", "unknown", ["fail put 1", "ok delete null", "ok get null"]],
  ["queue", "unknown", ["info enq 1", "ok deq null"]],
  ["bank", "unknown", ['fail transfer {"from":0,"to":1,"amount":5}', "ok read null -> [6,4]"]],
  ["list-append", "unknown", ['info txn [["append","x",1]]', 'ok txn [["r","x",null]]']],
  ["list-append", "valid", ['info txn [["append","x",1]]', 'ok txn [["r","x",null]] -> [["r","x",[1]]]']],
])("%s is %s for %j", (model, kind, operations) => {
  const reason = kind === "unknown" ? { reason: expect.stringContaining("no write succeeded") } : {};
  expect(checkHistory(historyOf(operations), { model })).toMatchObject({ kind, ...reason });
});

test("a function with an unknown name is a write only where none has the name of one", () => {
  const of = (operations: string[], declared?: string[]) => writesOf(historyOf(operations).events, declared);
  expect(of(["fail bump 1", "ok getAll null"])).toEqual({ invoked: 1, hasSucceeded: false, functions: ["bump"] });
  expect(of(["fail POST/a 1", "ok balance null"]).hasSucceeded).toBe(false);
  expect(of(["fail kv/put 1", "ok kv/range null"]).hasSucceeded).toBe(false);
  expect(of(["fail put 1", "ok bump 1"], ["put", "bump"]).hasSucceeded).toBe(true);
});
