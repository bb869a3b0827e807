import fc from "fast-check";
import { expect, test } from "vitest";
import { Histogram } from "./index.ts";

const values = fc.array(fc.oneof(fc.nat(), fc.double({ min: 1, max: 1e12, noNaN: true })), {
  minLength: 1,
  maxLength: 200,
});

function histogramOf(recorded: readonly number[]): Histogram {
  const histogram = new Histogram();
  for (const value of recorded) histogram.record(value);
  return histogram;
}

test("every quantile is within one percent of that of the sorted values", () => {
  fc.assert(
    fc.property(values, fc.double({ min: 0, max: 1, noNaN: true }), (recorded, share) => {
      const sorted = recorded.toSorted((x, y) => x - y);
      const exact = sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)]!;
      const found = histogramOf(recorded).quantile(share)!;
      expect(Math.abs(found - exact)).toBeLessThanOrEqual(exact * 0.0101);
    }),
  );
});

test("counts every value once, in the bucket that holds it", () => {
  fc.assert(
    fc.property(values, (recorded) => {
      const buckets = histogramOf(recorded).buckets();
      expect(buckets.reduce((sum, { count }) => sum + count, 0)).toBe(recorded.length);
      buckets.forEach(({ from, to, count }, i) => {
        const within = recorded.filter((value) => value >= from * (1 - 1e-9) && value < to * (1 + 1e-9)).length;
        expect(within).toBeGreaterThanOrEqual(count);
        if (i > 0) expect(from).toBeGreaterThanOrEqual(buckets[i - 1]!.to * (1 - 1e-9));
      });
    }),
  );
});

test("merging two histograms is recording both", () => {
  fc.assert(
    fc.property(values, values, (first, second) => {
      const merged = histogramOf(first);
      merged.merge(histogramOf(second));
      const whole = histogramOf([...first, ...second]);
      expect(merged.buckets()).toEqual(whole.buckets());
      expect([merged.count, merged.min, merged.max]).toEqual([whole.count, whole.min, whole.max]);
    }),
  );
});

test("a million values need no more buckets than their range", () => {
  const histogram = new Histogram();
  for (let i = 0; i < 1_000_000; i++) histogram.record(1_000 + (i % 9_000));
  expect(histogram.count).toBe(1_000_000);
  expect(histogram.buckets().length).toBeLessThan(235);
  expect(histogram.mean).toBeCloseTo(5_499.5, -1);
});

test("an empty histogram has no quantile, and what cannot be counted is refused", () => {
  const histogram = new Histogram();
  expect([histogram.quantile(0.5), histogram.min, histogram.max, histogram.mean]).toEqual([null, null, null, null]);
  for (const value of [-1, Number.NaN, Number.POSITIVE_INFINITY])
    expect(() => histogram.record(value)).toThrow(RangeError);
  expect(() => histogram.record(1, 0.5)).toThrow("must be a positive integer");
  expect(() => histogram.quantile(2)).toThrow("between 0 and 1");
});
