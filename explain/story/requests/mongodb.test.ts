import { expect, test } from "vitest";
import { LOCK_WAIT } from "../../../runtime/engine/undecided.ts";
import { exchangesOf, hasEffect } from "./exchanges.ts";
import { lockWaitMarks } from "./lock-waits.ts";

const write = (host, connection, data) => ({
  host,
  action: "net.write",
  data: { to: "db", protocol: "mongodb", connection, port: connection, ...data },
});
const ask = (connection, request) => write("api", connection, { requests: [request] });
const answer = (connection, response) => write("db", connection, { responses: [response] });
const CHANGED = "matched 1, modified 1";
const TRACE = [
  ...[ask(1, "update stock {_id: 1} {$inc: {n: 1}} (starts transaction a1.1)"), answer(1, CHANGED)],
  ...[ask(2, 'insert orders {k: "a"} (in transaction a1.1)'), answer(2, "inserted 1")],
  ...[ask(1, "insert views {} (unacknowledged)"), ask(1, "update stock {_id: 1} {$set: {n: 0}}")],
  { host: "db", action: "host.log", data: { message: LOCK_WAIT, client: "api:1", holders: ["api:2"] } },
  ...[ask(3, "commitTransaction (in transaction a1.1)"), answer(3, "ok"), answer(1, CHANGED)],
  ...[ask(1, 'insert orders {k: "b"} (starts transaction a1.2)'), answer(1, "inserted 1")],
  ...[ask(1, "createIndexes orders []"), answer(1, "ok"), ask(1, "find orders {}"), answer(1, '{k: "a"}')],
].map((record, i) => ({ ...record, event: i, timeUs: i * 1000 }));

test("a transaction of MongoDB has an effect once it commits, on whichever connection", () => {
  expect(
    exchangesOf(TRACE)
      .filter(hasEffect)
      .map(({ at }) => at),
  ).toEqual([0, 2, 4, 5]);
});

test("a write that waits names the command that changed its document", () => {
  expect([...lockWaitMarks(TRACE, exchangesOf(TRACE), TRACE.length)]).toEqual([
    [0, "T1 takes a lock"],
    [5, "T2 waits 3.000 ms for the lock of T1"],
  ]);
});
