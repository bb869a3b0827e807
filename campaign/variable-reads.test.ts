import { BlockList } from "node:net";
import { MessageChannel, receiveMessageOnPort } from "node:worker_threads";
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

test("a port sends the watched environment in any container, along with transfers and Node's own objects", () => {
  const { port1, port2 } = new MessageChannel();
  const buffer = new ArrayBuffer(4);
  const error = new RangeError("invalid", { cause: process.env });
  port1.postMessage({ set: new Set([process.env]), error, buffer, list: new BlockList() }, [buffer]);
  const copy = receiveMessageOnPort(port2)?.message;
  port1.close();
  expect([{ ...[...copy.set][0] }, { ...copy.error.cause }]).toEqual([{ ...process.env }, { ...process.env }]);
  expect([copy.error.name, copy.error.message]).toEqual(["RangeError", "invalid"]);
  expect([buffer.byteLength, copy.buffer.byteLength]).toEqual([0, 4]);
  expect(copy.list).toBeInstanceOf(BlockList);
});

test("a map counts as one even if it does not inherit from Map, like the one behind setEnvironmentData", () => {
  const map = new Map([["env", process.env]]);
  Object.setPrototypeOf(map, Object.create(null, Object.getOwnPropertyDescriptors(Map.prototype)));
  expect({ ...structuredClone(map).get("env") }).toEqual({ ...process.env });
});

test("an assignment to an object that inherits from the watched environment leaves the environment unchanged", () => {
  const before = { ...process.env };
  const derived = Object.assign(Object.create(process.env), { PATH: "other", SEEDBED_DERIVED: "1" });
  expect([{ ...derived }, { ...process.env }]).toEqual([{ PATH: "other", SEEDBED_DERIVED: "1" }, before]);
});

test("structuredClone still rejects functions and other proxies", () => {
  for (const value of [() => {}, new Proxy({}, {})])
    expect(() => structuredClone({ env: process.env, value })).toThrow(/could not be cloned/);
});
