import fc from "fast-check";
import { expect, test } from "vitest";
import { firstExcess, type RateRules } from "./rates.ts";

const [limit, windowUs] = [3, 1_000_000];

/** Each limiter gets the times of the admitted calls so far, and that of a new call. */
const LIMITERS: readonly (readonly [RateRules["guarantee"], (admitted: readonly number[], us: number) => boolean])[] = [
  ["sliding-window", (admitted, us) => admitted.filter((each) => each > us - windowUs).length < limit],
  ["fixed-window", (admitted, us) => admitted.filter((each) => each >= us - ((us + 7) % windowUs)).length < limit],
  [
    "fixed-window",
    (admitted, us) => {
      const startUs = [...admitted, us].reduce((first, each) => (each >= first + windowUs ? each : first));
      return admitted.filter((each) => each >= startUs).length < limit;
    },
  ],
  [
    "token-bucket",
    (admitted, us) =>
      admitted.every((each, i) => admitted.length - i < Math.floor(limit * (1 + (us - each) / windowUs))),
  ],
];

test.each(LIMITERS)("a correct %s passes, however long its calls take", (guarantee, admits) => {
  const span = fc.oneof({ arbitrary: fc.nat(50_000), weight: 5 }, { arbitrary: fc.nat(4 * windowUs), weight: 1 });
  const property = fc.property(fc.array(fc.tuple(span, span, span), { minLength: 40, maxLength: 60 }), (drawn) => {
    const times: number[] = [];
    let us = 0;
    const calls = drawn.map(([gapUs, beforeUs, afterUs]) => {
      us += gapUs;
      return { startUs: us - beforeUs, endUs: us + afterUs, isAdmitted: admits(times, us) && times.push(us) > 0 };
    });
    calls.sort((x, y) => x.startUs - y.startUs);
    const admitted = calls.filter(({ isAdmitted }) => isAdmitted);
    for (const each of [guarantee, "any"] as const)
      expect(firstExcess(admitted, calls, { limit, windowUs, guarantee: each, skewUs: 1 })).toBeNull();
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
});

test.each([
  [[0, 1, 2, 3], ["sliding-window"]],
  [
    [0, 1, 2, 3, 4],
    ["sliding-window", "token-bucket"],
  ],
  [[0, 1, 2, 3, 3000, 3001, 3002, 3003], ["sliding-window"]],
  [
    [0, 1, 2, 3, 3500, 3501, 3502, 3503],
    ["sliding-window", "fixed-window"],
  ],
  [
    [0, 1, 2, 3, 4, 3500, 3501, 3502, 3503],
    ["sliding-window", "fixed-window", "token-bucket", "any"],
  ],
  [
    [0, 1, 2, 3, 4, 5, 6],
    ["sliding-window", "fixed-window", "token-bucket", "any"],
  ],
])("calls at %j ms break %j", (times, broken) => {
  const calls = times.map((ms) => ({ startUs: 1000 * ms, endUs: 1000 * ms + 500 }));
  const all = ["sliding-window", "fixed-window", "token-bucket", "any"] as const;
  expect(all.filter((guarantee) => firstExcess(calls, calls, { limit, windowUs, guarantee, skewUs: 0 }))).toEqual(
    broken,
  );
});

test("clocks that differ may see the same boundary of a grid at different times", () => {
  const calls = [0, 1, 2, 3, 3050, 3051, 3052, 3053].map((ms) => ({ startUs: 1000 * ms, endUs: 1000 * ms }));
  const excess = (skewUs: number) => firstExcess(calls, calls, { limit, windowUs, guarantee: "fixed-window", skewUs });
  expect([excess(2_000)?.count, excess(100_000)]).toEqual([4, null]);
});
