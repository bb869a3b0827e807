import { expect, test } from "vitest";
import type { Fields } from "../../../checkers/etcd/requests.ts";
import { adapted } from "./adapted.ts";

const PUT = { request_put: { key: "k1", value: "v" } };
const readBack = (back: number): Fields => ({ request_range: { key: "k1", back } });

test.each<[string, Fields[], string, boolean]>([
  ["writes and reads a future revision", [readBack(-1), PUT], "none", false],
  ["writes and reads a revision that may be compacted", [readBack(3), PUT], "near", false],
  ["only compares", [], "none", false],
  ["writes and reads a past revision", [readBack(3), PUT], "none", true],
  ["only reads a future revision", [readBack(-1)], "none", true],
])("avoidsKnownBugs, for a transaction that %s", (_, success, compactions, isKept) => {
  const operation = { process: 2, afterUs: 0, f: "kv/txn", value: { success } };
  expect(adapted(operation, { compactions, avoidsKnownBugs: true })).toEqual(isKept ? [operation] : []);
  expect(adapted(operation, { compactions, avoidsKnownBugs: false })).toEqual([operation]);
});
