import { expect, test } from "vitest";
import { kaplanMeierMedian, logRank } from "./statistics.ts";

const caught = (seeds: number) => ({ caught: true, seeds });
const censored = (seeds: number) => ({ caught: false, seeds });

test("without censoring it is the ordinary median", () => {
  expect(kaplanMeierMedian([caught(3), caught(9), caught(5)])).toBe(5);
});

test("a censored start counts for as long as it was watched", () => {
  expect(kaplanMeierMedian([caught(1), censored(2), caught(4), caught(6)])).toBe(4);
  expect(kaplanMeierMedian([caught(1), censored(10), censored(10)])).toBeNull();
  expect(kaplanMeierMedian([])).toBeNull();
});

const after = (time: number) => ({ caught: true, time });

test("the log-rank test is the sum worked out by hand, and has the other sign when groups change places", () => {
  const early = [after(1), after(2), after(4)];
  const late = [after(3), after(5), { caught: false, time: 6 }];
  const expected = 1 / 2 + 2 / 5 + 1 / 4 + 1 / 3;
  const variance = 1 / 4 + 6 / 25 + 3 / 16 + 2 / 9;
  expect(logRank([[early, late]])).toBeCloseTo((3 - expected) / Math.sqrt(variance), 10);
  expect(logRank([[late, early]])).toBeCloseTo(-logRank([[early, late]])!, 10);
});

test("nothing is compared where no start failed", () => {
  expect(logRank([[[{ caught: false, time: 9 }], [{ caught: false, time: 9 }]]])).toBeNull();
});
