import { expect, test } from "vitest";
import { fieldsOf } from "./fields.ts";

test("nested data becomes named texts, without functions and bytes", () => {
  const value = { term: 2, seen: { a: 1 }, view: new Set(["n1", "n2"]), call: () => 1, bytes: new Uint8Array(2) };
  expect(fieldsOf(value)).toEqual({ term: "2", "seen.a": "1", view: "[n1 n2]" });
  expect(fieldsOf({ open: { "t1.1": { job: 3 } } })).toEqual({ 'open["t1.1"].job': "3" });
  expect(fieldsOf(7)).toEqual({ value: "7" });
  expect(fieldsOf(null)).toEqual({});
});

test("a value that contains itself, or is huge, is cut", () => {
  const loop: { self?: unknown; list?: unknown } = {};
  loop.self = loop;
  loop.list = Array.from({ length: 100_000 }, () => loop);
  expect(JSON.stringify(fieldsOf(loop)).length).toBeLessThan(1000);
});
