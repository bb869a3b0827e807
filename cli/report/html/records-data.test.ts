import { expect, test } from "vitest";
import type { TraceRecord } from "../../../sim/trace.ts";
import { RunModel } from "./page/model.ts";
import { recordsOf } from "./records-data.ts";
import { RecordTexts, SLICE } from "./texts.ts";

const HOSTS = ["n1", "n2"];

/** n1 counts up in what it shows of itself; every second record is its write, every hundredth a sync. */
function counting(records: number): TraceRecord[] {
  return Array.from({ length: records }, (_, i): TraceRecord => {
    const base = { event: i + 1, timeUs: 10 * i, host: "n1", cause: i };
    if (i % 2 === 0) return { ...base, action: "host.observe", data: { observed: "counter", value: i } };
    const action = i % 100 === 99 ? "disk.sync" : "disk.append";
    return { ...base, action, data: { path: "/log", length: 1, ordinal: i, result: "ok" } };
  });
}

function textsOf(slices: readonly string[], count: number): RecordTexts {
  const texts = new RecordTexts(count);
  // In any order.
  for (const slice of [...slices.keys()].reverse()) texts.add(slice, slices[slice]!);
  return texts;
}

test("what a host had shown and made durable is known in each slice alone", () => {
  const count = 3 * SLICE + 5;
  const { texts, window } = recordsOf(counting(count), HOSTS, 0);
  expect(window).toBeNull();
  expect(texts).toHaveLength(4);
  const states = textsOf(texts, count).statesBefore(2 * SLICE);
  expect([...states.of(0).observed.get("counter")!]).toEqual([["value", 2 * SLICE - 2]]);
  const synced = Math.floor((2 * SLICE - 100) / 100) * 100 + 99;
  const writes = Math.floor((2 * SLICE - synced) / 2);
  expect(states.of(0).files.get("/log")).toEqual({ unsynced: writes, syncedUs: 10 * synced });
});

test("of a long run the page has the part around an event, with the states before it", () => {
  const trace = counting(1_000);
  const { columns, texts, window, actions } = recordsOf(trace, HOSTS, 800, 100);
  expect(window).toEqual({ first: 725, fromUs: 7_250, toUs: 8_240, records: 1_000 });
  expect(columns.event[0]).toBe(726);
  expect(columns.back[0]).toBe(0);
  const page = { hosts: HOSTS, actions, records: columns, virtualUs: 10_000, faults: [], roles: [], away: [] };
  const model = new RunModel(page as never);
  model.texts.add(0, texts[0]!);
  expect([...model.statesAfter(0)!.of(0).observed.get("counter")!]).toEqual([["value", 724]]);
  expect(model.dataOf(1)).toEqual({ observed: "counter", value: 726 });
});

test("a page at the end of a long run ends with it", () => {
  expect(recordsOf(counting(1_000), HOSTS, 1_000, 100).window).toEqual({
    first: 900,
    fromUs: 9_000,
    toUs: 9_990,
    records: 1_000,
  });
});
