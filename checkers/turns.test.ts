import { expect, test } from "vitest";
import type { Interval } from "./holders.ts";
import { earlyLoss, lateGrant, type Turn } from "./turns.ts";

function turn(holder: string, [askedUs = 0, answeredUs = 0, endUs]: readonly number[], rest: Partial<Turn> = {}): Turn {
  const ends = { endUs: endUs ?? answeredUs, freedUs: endUs ?? answeredUs };
  return {
    holder,
    askedUs,
    answeredUs,
    ...ends,
    isGranted: endUs !== undefined,
    isLost: false,
    isInDoubt: false,
    ...rest,
  };
}

const FAULT = [{ startUs: 5, endUs: 15 }];

test("a loss is early only within the bound, and without a fault since the request", () => {
  const kinds = (turns: readonly Turn[], faults: readonly Interval[] = [], permits = 1) =>
    earlyLoss(turns, { keptUs: 100, permits, faultTimesOf: (host) => (host === "a" ? faults : []) }).violation?.kinds;
  const lost = (endUs: number) => [turn("a", [10, 20, endUs], { isLost: true })];
  expect([kinds(lost(119)), kinds(lost(120)), kinds(lost(119), FAULT)]).toEqual([
    ["a lock was lost early"],
    undefined,
    undefined,
  ]);
  const both = [turn("a", [10, 20, 200]), turn("b", [30, 40, 50])];
  expect([kinds(both), kinds(both, FAULT), kinds(both, [], 2)]).toEqual([
    ["a holder was replaced early"],
    undefined,
    undefined,
  ]);
  expect(kinds([turn("b", [10, 20, 200]), turn("a", [0, 40, 50])], FAULT)).toBeUndefined();
});

test("a grant is late only while the lock is certainly free", () => {
  const kinds = (turns: readonly Turn[], faultTimes: readonly Interval[] = []) =>
    lateGrant([turn("a", [0, 1, 10]), ...turns], { withinUs: 100, faultTimes, nowUs: 1000 }).violation?.kinds;
  const late = turn("b", [2, 111, 120]);
  expect(kinds([late])).toEqual(["a free lock was granted late"]);
  expect(kinds([turn("b", [2, 110, 120])])).toBeUndefined();
  expect(kinds([late], FAULT)).toBeUndefined();
  expect(kinds([late, turn("c", [2, 3], { isInDoubt: true })])).toBeUndefined();
  expect(kinds([late, turn("c", [2, 9, 100])])).toBeUndefined();
  expect(kinds([turn("c", [20, 21, 22]), turn("b", [2, 130, 140])], FAULT)).toEqual(["a free lock was granted late"]);
  expect(kinds([turn("b", [200, 210])])).toEqual(["a free lock was not granted"]);
  expect(kinds([turn("b", [200, 210]), turn("c", [199, 220, 230])])).toBeUndefined();
});
