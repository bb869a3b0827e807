import { expect, test } from "vitest";
import { concurrentSendsOf } from "./concurrent-calls.ts";

const invoke = (process, f, key, value = null) => ({ action: "client.invoke", data: { process, f, key, value } });
const send = (it) => ({ action: "net.send", data: { to: "n1", content: JSON.stringify(it) } });

/** The key of the call that each message is known to belong to, if c1 does all this in one event. */
function callsOf(...deeds) {
  const trace = deeds.map((deed) => ({ event: 1, host: "c1", ...deed }));
  return [...concurrentSendsOf(trace).values()].map((at) => trace[at]?.data.key);
}

const [A, B] = [invoke(0, "write", "a", "first"), invoke(1, "write", "b", "second")];

test("a message belongs to the concurrent call whose key and value it has", () => {
  expect(callsOf(A, B, send({ a: "first" }), send({ b: "second" }))).toEqual(["a", "b"]);
});

test("a message belongs to the call that sent it before the next one began", () => {
  expect(callsOf(A, send({ id: 1 }), B, send({ id: 2 }))).toEqual(["a", undefined]);
});

test("a message that fits several calls belongs to none", () => {
  expect(callsOf(A, B, send({ a: "first", b: "second" }))).toEqual([undefined]);
  expect(callsOf(A, invoke(1, "read", "a"), send({ key: "a" }))).toEqual([undefined]);
});
