import fc from "fast-check";
import { expect, test } from "vitest";
import { foldedView, placeOf, timeIn, timeOf } from "./page/folds.ts";

test("a long wait between two groups of steps takes a small part of the view", () => {
  const view = foldedView([700_000, 702_000, 705_000, 1_766_000, 1_768_000]);
  expect(view.folds!.spans).toHaveLength(1);
  expect(timeIn(view, 0.4)).toBeLessThan(710_000);
  expect(timeIn(view, 0.6)).toBeGreaterThan(1_760_000);
});

test("every step is in view and in no fold, and places keep the order of times", () => {
  const time = fc.oneof(fc.nat(20_000), fc.nat(100_000_000));
  const property = fc.property(fc.array(time, { minLength: 1, maxLength: 30 }), time, (times, any) => {
    const view = foldedView(times);
    expect(times.every((each) => each > view.fromUs && each < view.toUs)).toBe(true);
    expect(view.folds?.spans.length ?? 0).toBeLessThanOrEqual(6);
    for (const { fromUs, toUs } of view.folds?.spans ?? [])
      expect(times.some((each) => each >= fromUs && each <= toUs)).toBe(false);
    expect(timeOf(view, placeOf(view, any))).toBeCloseTo(any, 1);
    expect(placeOf(view, any + 1)).toBeGreaterThan(placeOf(view, any));
  });
  fc.assert(property, { seed: 1 });
});
