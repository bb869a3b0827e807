import { expect, test } from "vitest";
import type { TraceRecord } from "../../sim/trace.ts";
import { decide, type FuturesAfter } from "./decision.ts";

const TRACE = [1, 40, 500].map((event) => ({ event, timeUs: event * 10 }) as TraceRecord);
const share = (failed: number) => ({ failed, of: 20 });

test("finds the one event that makes the difference, with its time", async () => {
  const { decision, curve } = await decide(async (atEvent) => share(atEvent > 42 ? 18 : 2), share(2), 1000, TRACE);
  expect(decision).toEqual({ event: 42, timeUs: 400, before: share(2), after: share(18) });
  expect(curve.map(({ event }) => event)).toEqual(curve.map(({ event }) => event).sort((x, y) => x - y));
  expect(curve[0]).toEqual({ event: 0, timeUs: 0, failed: 2, futures: 20 });
  expect(curve.at(-1)).toEqual({ event: 1000, timeUs: 5000, failed: 20, futures: 20 });
  expect(curve.length).toBeLessThan(20);
});

test.each<[string, FuturesAfter, number]>([
  ["most futures fail from the start", async () => share(20), 17],
  ["each part of the run adds a little", async (atEvent) => share(Math.floor((atEvent * 20) / 1001)), 0],
  ["the steep step was chance", async (atEvent, round) => share(round === 0 && atEvent > 42 ? 18 : 5), 5],
])("no event decided when %s", async (_why, futuresAfter, whole) => {
  expect((await decide(futuresAfter, share(whole), 1000, TRACE)).decision).toBeNull();
});
