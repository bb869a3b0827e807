import { expect, test } from "vitest";
import { Random } from "../../sim/random.ts";
import { Grammar } from "../../tests/etcd/grammar.ts";
import { METHODS } from "./handler.ts";
import { fromJson, toJson } from "./json.ts";
import { make } from "./messages.ts";
import { decode, decodeBytes, encode } from "./protobuf.ts";
import { varint, varint64 } from "./wire.ts";

test("messages come back from JSON and from bytes as they were", () => {
  const grammar = new Grammar(new Random("1", "messages"), { revision: 9, compacted: 3, leases: new Set() });
  for (let i = 0; i < 500; i++) {
    const { method, request } = grammar.next();
    const [name] = METHODS[method];
    const message = fromJson(name, request);
    expect(decode(name, encode(name, message))).toEqual(message);
    expect(toJson(name, message)).toEqual(request);
  }
});

test("bytes are those of Protocol Buffers", () => {
  const put = make("PutRequest", { key: "a", value: "\xff", lease: "-1", prev_kv: true });
  const hex = [...encode("PutRequest", put)].map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
  expect(hex).toBe("0a 01 61 12 01 ff 18 ff ff ff ff ff ff ff ff ff 01 20 01");
});

test("fields that a message does not have are skipped", () => {
  expect(decode("LeaseRevokeRequest", Uint8Array.of(0x08, 7, 0x12, 1, 9, 0x1d, 0, 0, 0, 0))).toEqual({ ID: "7" });
  expect(fromJson("LeaseRevokeRequest", { ID: 7, later: true })).toEqual({ ID: "7" });
});

test("messages that are cut, or nested deeper than the stack allows, are refused", () => {
  let txn = "";
  for (let depth = 0; depth < 20_000; depth++) txn = `${depth % 2 === 0 ? "\x22" : "\x12"}${varint(txn.length)}${txn}`;
  expect(() => decodeBytes("TxnRequest", txn)).toThrow("within more than 300 messages");
  // The key claims bytes that lie beyond its own message.
  expect(() => decodeBytes("RequestOp", "\x12\x02\x0a\x02ab")).toThrow("the input ends inside key");
  expect(() => decodeBytes("PutRequest", `\x0a${varint64(-1)}`)).toThrow("the input ends inside key");
});

test.each([
  [{ key: 1 }, "PutRequest.key: expected bytes in base64, found 1."],
  [{ key: "a" }, 'PutRequest.key: expected bytes in base64, found "a".'],
  [{ lease: "x" }, 'PutRequest.lease: expected an integer, found "x".'],
  [{ prev_kv: "yes" }, 'PutRequest.prev_kv: expected a boolean, found "yes".'],
  [[], "PutRequest: expected an object, found []."],
])("refuses %j", (json, message) => {
  expect(() => fromJson("PutRequest", json)).toThrow(new TypeError(message));
});
