import { expect, test } from "vitest";
import type { TraceRecord } from "../../sim/trace.ts";
import { causalTrace, chainTo } from "./chain.ts";
import { unsyncedAt } from "./unsynced.ts";
import { contradictedBy } from "./state.ts";

const record = (event: number, host: string, action: string, data: object, cause = 0): TraceRecord =>
  ({ event, timeUs: event * 1000, host, action, data, cause }) as TraceRecord;

const told = (trace: readonly TraceRecord[]): string[] =>
  chainTo(causalTrace(trace), trace.length - 1).map(({ text }) => text);

const send = (event: number, from: string, to: string, type: string, cause = 0) =>
  record(event, from, "net.send", { to, type, ordinal: event }, cause);
const deliver = (event: number, to: string, from: string, type: string, cause: number) =>
  record(event, to, "net.deliver", { from, type, ordinal: cause }, cause);

test("a chain begins where a node acted by itself, whatever set its timer", () => {
  const trace = [
    record(1, "n1", "host.boot", { incarnation: 1 }),
    send(5, "n1", "n2", "vote", 1),
    deliver(6, "n2", "n1", "vote", 5),
    send(6, "n2", "n1", "vote-reply", 5),
  ];
  expect(told(trace)).toEqual(["n1 sends vote to n2", "n2 sends vote-reply to n1"]);
});

test("an answer that is given before what it rests on is durable says so", () => {
  const asked = [send(5, "n1", "n2", "vote"), deliver(6, "n2", "n1", "vote", 5)];
  const write = record(7, "n2", "disk.write", { path: "/wal" }, 6);
  const sync = record(8, "n2", "disk.sync", { path: "/wal" }, 7);
  const last = (trace: readonly TraceRecord[]) => told(trace).at(-1);
  expect(last([...asked, write, sync, send(8, "n2", "n1", "yes", 7)])).toBe("n2 sends yes to n1");
  expect(last([...asked, write, send(7, "n2", "n1", "yes", 6)])).toBe(
    "n2 sends yes to n1 (before its write is synced)",
  );
  const early = causalTrace([...asked, send(6, "n2", "n1", "yes", 5), write]);
  expect(chainTo(early, 2).at(-1)!.text).toBe("n2 sends yes to n1 (before it writes)");
  // What is not an answer promises nothing.
  expect(last([...asked, write, send(7, "n2", "n3", "news", 6)])).toBe("n2 sends news to n3");
});

test("of what a client tried several times the last time is there, with its count", () => {
  const trace = [
    record(1, "c1", "client.invoke", { f: "get", key: "k", value: null, process: 0 }),
    send(1, "c1", "n1", "get"),
    deliver(2, "n1", "c1", "get", 1),
    send(2, "n1", "c1", "busy", 1),
    deliver(3, "c1", "n1", "busy", 2),
    send(9, "c1", "n2", "get", 3),
    deliver(10, "n2", "c1", "get", 9),
    send(10, "n2", "c1", "value", 9),
  ];
  expect(told(trace)).toEqual(["c1 invokes get k", "c1 sends get to n2 (attempt 2)", "n2 sends value to c1"]);
});

test("a violation contradicts what the host observed last of the same thing", () => {
  const held = (event: number, key: string, cause: number) =>
    record(event, "n1", "host.observe", { observed: "held", key, hash: event }, cause);
  const trace = [
    send(1, "n2", "n1", "news"),
    deliver(2, "n1", "n2", "news", 1),
    held(2, "k0", 1),
    send(3, "n3", "n1", "other"),
    deliver(4, "n1", "n3", "other", 3),
    held(4, "k1", 3),
    held(5, "k0", 0),
    record(5, "n1", "property.violated", { property: "p", details: "n1 went back on k0" }),
  ];
  expect(contradictedBy(causalTrace(trace), 7).map(({ text }) => text)).toEqual(["n2 sends news to n1"]);
});

test("what comes over a connection is there as data that was read, with what the host made of it", () => {
  const step = (event: number, host: string, name: string) =>
    record(event, host, "host.observe", { observed: "step", name }, 0);
  const trace = [
    record(2, "n2", "net.segment", { from: "n1", segment: "data", length: 9 }, 1),
    record(3, "n2", "net.data", { peer: "n1" }, 2),
    step(3, "n2", "answer"),
    record(4, "n1", "net.segment", { from: "n2", segment: "data", length: 9 }, 3),
    record(5, "n1", "net.data", { peer: "n2" }, 4),
    step(5, "n1", "count"),
    record(5, "n1", "property.violated", { property: "p", details: "" }),
  ];
  expect(told(trace)).toEqual([
    "n2 reads data from n1 (answer)",
    "n1 reads data from n2 (count)",
    "n1 violates the property (count)",
  ]);
});

test("where nothing else of the kind was observed, a violation is set beside what was observed last of the thing", () => {
  const trace = [
    record(1, "n1", "host.observe", { observed: "service", kind: "change", vip: "tcp/api:80" }),
    record(2, "n1", "host.observe", { observed: "service", kind: "change", vip: "tcp/api:8080" }),
    record(3, "n1", "host.observe", { observed: "choice", vip: "tcp/api:80" }),
    record(3, "n1", "property.violated", { property: "p", details: "n5 was drawn for tcp/api:80" }),
  ];
  expect(contradictedBy(causalTrace(trace), 3).map(({ at }) => at)).toEqual([0]);
});

test("a power loss names the changes that no sync had followed", () => {
  const disk = (event: number, action: string, path: string) => record(event, "n1", action, { path, result: "ok" });
  const trace = [
    disk(1, "disk.write", "/d/safe"),
    disk(2, "disk.sync", "/d/safe"),
    disk(3, "disk.rename", "/d/new"),
    disk(4, "disk.write", "/d/wal"),
    record(5, "n1", "disk.power-loss", {}),
  ];
  expect(unsyncedAt(trace, 4)).toBe(" (not synced: write of /d/wal at 4.000 ms, rename of /d/new at 3.000 ms)");
  expect(unsyncedAt(trace, 2)).toBe("");
});
