import { expect, test } from "vitest";
import { Consumers } from "./consumers.ts";

test.each([
  [
    "SUBSCRIBE a b",
    ["[subscribe, a, 1]", "(pushed) [subscribe, b, 2]", "(pushed) [message, b, x]"],
    { a: false, b: true },
  ],
  ["PSUBSCRIBE a.*", ["(pushed) [pmessage, a.*, a.1, x]"], { "a.*": true }],
  ["SUBSCRIBE user:1 user:22", ["(pushed) [message, user:22, x]"], { "user:*": true }],
  ["SUBSCRIBE socket.io-request#/#", [], {}],
  ["BLPOP a b 0", ["nil", "[b, x]"], { a: false, b: true }],
  ["BLMOVE a b LEFT LEFT 1", ["nil"], { a: false }],
  ["BRPOPLPUSH a b 1", ["x"], { a: true }],
  ["BLMPOP 0 2 a b LEFT", ["[a, [x]]"], { a: true, b: false }],
  ["XREADGROUP GROUP g c STREAMS a b 0 0", ["[[a, []], [b, [[1-0, [k, v]]]]]"], { a: false, b: true }],
  ["XREAD BLOCK 1 STREAMS bull:q:events $", ["[[bull:q:events, [[1-0, [k, v]]]]]"], { "bull:q": true }],
  ["LPOP a", ["nil"], {}],
])("%s with the replies %j", (request, replies, expected) => {
  const consumers = new Consumers();
  consumers.onRequest("redis", request);
  for (const reply of replies) consumers.onReply(reply[0] === "(" ? undefined : { protocol: "redis", request }, reply);
  expect(Object.fromEntries(consumers)).toEqual(expected);
});

test("a notification of Postgres feeds its channel", () => {
  const consumers = new Consumers();
  consumers.onRequest("postgres", 'LISTEN Paid; listen "a:b"; UNLISTEN c');
  consumers.onPostgresData(Buffer.from("A\0\0\0\x0e\0\0\0\npaid\0\0"));
  expect(Object.fromEntries(consumers)).toEqual({ paid: true, "a:b": false });
});
