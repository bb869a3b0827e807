import { expect, test } from "vitest";
import type { Interval } from "./holders.ts";
import { earlyLoss, lateGrant, type LockAttempt } from "./lock-liveness.ts";

function attempt(
  holder: string,
  [askedUs = 0, answeredUs = 0, endUs]: readonly number[],
  rest: Partial<LockAttempt> = {},
): LockAttempt {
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
  const kinds = (attempts: readonly LockAttempt[], faults: readonly Interval[] = [], permits = 1) =>
    earlyLoss(attempts, { keptUs: 100, permits, faultTimesOf: (host) => (host === "a" ? faults : []) }).violation
      ?.kinds;
  const lost = (endUs: number) => [attempt("a", [10, 20, endUs], { isLost: true })];
  expect([kinds(lost(119)), kinds(lost(120)), kinds(lost(119), FAULT)]).toEqual([
    ["a lock was lost early"],
    undefined,
    undefined,
  ]);
  const both = [attempt("a", [10, 20, 200]), attempt("b", [30, 40, 50])];
  expect([kinds(both), kinds(both, FAULT), kinds(both, [], 2)]).toEqual([
    ["a holder was replaced early"],
    undefined,
    undefined,
  ]);
  expect(kinds([attempt("b", [10, 20, 200]), attempt("a", [0, 40, 50])], FAULT)).toBeUndefined();
});

test("a grant is late only while the lock is certainly free", () => {
  const kinds = (attempts: readonly LockAttempt[], faultTimes: readonly Interval[] = []) =>
    lateGrant([attempt("a", [0, 1, 10]), ...attempts], { withinUs: 100, faultTimes, nowUs: 1000 }).violation?.kinds;
  const late = attempt("b", [2, 111, 120]);
  expect(kinds([late])).toEqual(["a free lock was granted late"]);
  expect(kinds([attempt("b", [2, 110, 120])])).toBeUndefined();
  expect(kinds([late], FAULT)).toBeUndefined();
  expect(kinds([late, attempt("c", [2, 3], { isInDoubt: true })])).toBeUndefined();
  expect(kinds([late, attempt("c", [2, 9, 100])])).toBeUndefined();
  expect(kinds([attempt("c", [20, 21, 22]), attempt("b", [2, 130, 140])], FAULT)).toEqual([
    "a free lock was granted late",
  ]);
  expect(kinds([attempt("b", [200, 210])])).toEqual(["a free lock was not granted"]);
  expect(kinds([attempt("b", [200, 210]), attempt("c", [199, 220, 230])])).toBeUndefined();
});
