import { expect, test } from "vitest";
import { keyFieldIn } from "./key-field.ts";

const call = (f, value) => ({ action: "client.invoke", data: { f, value } });
const send = (message) => ({ action: "net.send", data: { content: JSON.stringify(message) } });
const NUMBERS = [0, 1, 2];
const writes = NUMBERS.flatMap((n) => [call("pay", [n, 50]), send({ version: n, account: n, amount: 50 })]);

test("the field that has the numbers of the calls most often names the key", () => {
  expect(keyFieldIn([...writes, send({ account: 1 }), call("balance", 1)])).toBe('"account"');
});

test("a field with many other values names no key", () => {
  const sends = [0, 1, 2, 3, 4].map((sequence) => send({ sequence }));
  expect(keyFieldIn([...NUMBERS.map((n) => call("pay", n)), ...sends, call("balance", 1)])).toBeUndefined();
});

test("a number that no read takes is no key", () => {
  expect(keyFieldIn(writes)).toBeUndefined();
  expect(keyFieldIn([...writes, call("refund", 1), call("total", null)])).toBeUndefined();
});
