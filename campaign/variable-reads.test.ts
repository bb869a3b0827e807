import { afterEach, beforeEach, expect, test } from "vitest";
import { recordVariableReads } from "./variable-reads.ts";

let stop: () => void;
beforeEach(() => {
  stop = recordVariableReads(new Set());
});
afterEach(() => stop());

test("structuredClone copies the watched environment, also inside other values", () => {
  const env = { ...process.env };
  expect({ ...structuredClone(process.env) }).toEqual(env);
  const config = { list: [process.env], byName: new Map([["a", process.env]]), since: new Date(0), self: {} };
  config.self = config;
  const copy = structuredClone(config);
  expect([{ ...copy.list[0] }, { ...copy.byName.get("a") }, copy.since]).toEqual([env, env, new Date(0)]);
  expect(copy.self).toBe(copy);
});

test("structuredClone still rejects functions and other proxies", () => {
  for (const value of [() => {}, new Proxy({}, {})])
    expect(() => structuredClone({ env: process.env, value })).toThrow(/could not be cloned/);
});
