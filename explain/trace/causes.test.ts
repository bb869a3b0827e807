import { expect, test } from "vitest";
import type { TraceRecord } from "../../sim/trace.ts";
import { causalTrace, recordsBefore } from "./causes.ts";
import { unsyncedAt } from "./unsynced.ts";

const record = (event: number, host: string, action: string, data: object, cause = 0): TraceRecord =>
  ({ event, timeUs: event * 1000, host, action, data, cause }) as TraceRecord;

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
  expect(recordsBefore(causalTrace(trace), 3)).toEqual([3, 2, 1]);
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

test("a power loss says since when a file has had unsynced changes", () => {
  const actions = ["write", "sync", "write", "write", "write", "power-loss"];
  const trace = actions.map((action, i) => record(i + 1, "n1", `disk.${action}`, { path: "/wal", result: "ok" }));
  expect(unsyncedAt(trace, 5)).toBe(" (not synced: write of /wal at 5.000 ms and others since 3.000 ms)");
});

test("a sync covers the writes that a file got under an earlier name, but not those of the file that it replaced", () => {
  const trace = [
    ["write", "/log"],
    ["write", "/d/new"],
    ["rename", "/d/new", "/log"],
    ["sync", "/log"],
    ["sync", "/d"],
    ["power-loss"],
  ].map(([verb, path, to], i) => record(i + 1, "n1", `disk.${verb}`, { path, to, result: "ok" }));
  expect(unsyncedAt(trace, 5)).toBe(" (not synced: write of /log at 1.000 ms)");
});
