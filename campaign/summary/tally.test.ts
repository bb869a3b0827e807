import fc from "fast-check";
import { expect, test } from "vitest";
import { Tally } from "./tally.ts";

function tallyOf(values: readonly number[]): Tally {
  const tally = new Tally();
  for (const value of values) tally.add(value);
  return tally;
}

test("the median is that of the sorted list, the lower one of two in the middle, and 0 of nothing", () => {
  expect(tallyOf([]).median()).toBe(0);
  fc.assert(
    fc.property(fc.array(fc.integer({ min: -5, max: 20 }), { minLength: 1 }), (values) => {
      const sorted = [...values].sort((x, y) => x - y);
      const tally = tallyOf(values);
      expect(tally.median()).toBe(sorted[Math.floor((values.length - 1) / 2)]);
      expect([tally.length, tally.sum]).toEqual([values.length, values.reduce((x, y) => x + y, 0)]);
      expect(tally.positive).toBe(values.filter((value) => value > 0).length);
    }),
  );
});

test("of very many different values the median is right to three digits", () => {
  const values = Array.from({ length: 30_001 }, (_, i) => (i * 7919) % 30_001);
  expect(tallyOf(values).median()).toBe(15_000);
});
