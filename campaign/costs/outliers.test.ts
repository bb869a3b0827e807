import { expect, test } from "vitest";
import { costLines, costTable } from "../../cli/report/costs.ts";
import { compareCosts } from "./compare.ts";
import { findOutliers, classifyOutlier } from "./outliers.ts";

const sample = (syncs, seed = "0", operations = 100) => ({ seed, operations, costs: { syncs } });

/** Each of 24 seeds had `usual` syncs, and the first ones now have these. */
function compared(changed, { usual = 200, operations = 100 } = {}) {
  const pairs = Array.from({ length: 24 }, (_, i) => ({
    before: sample(usual, `${i}`),
    after: i < changed.length ? sample(changed[i], `${i}`, operations) : sample(usual, `${i}`),
  }));
  const rows = compareCosts(new Map([["s", pairs]]));
  return {
    baseline: "b",
    limit: 1.25,
    scenarios: [{ name: "s", seeds: 24 }],
    rows,
    outliers: findOutliers(rows, pairs),
  };
}

test("a seed far above the limit is open, or noise if another has fallen as far, and never no change", () => {
  for (const [changed, status] of [
    [[1_200, 400], "open"],
    [[1_200, 40], "noise"],
  ]) {
    const costs = compared(changed);
    expect(costs.outliers).toMatchObject([{ seed: "0", ratio: 6, before: 2, after: 12, status }]);
    expect(costLines({ costs })).toEqual([
      expect.stringMatching(/^costs against b: seed 0 of s has 6.0 times the syncs/),
    ]);
  }
});

test("the fall of an exempt mark is no noise", () => {
  const usual = { "marks scan": 1_000, "marks hit": 1_000 };
  const pairs = [{ "marks scan": 8_000 }, { "marks hit": 300 }].map((change) => ({
    before: { ...sample(), costs: usual },
    after: { ...sample(), costs: { ...usual, ...change } },
  }));
  const rows = compareCosts(new Map([["s", pairs]])).map((row) => ({ ...row, isExempt: row.cost === "marks hit" }));
  expect(findOutliers(rows, pairs)).toMatchObject([{ cost: "marks scan", status: "open" }]);
});

test.each([
  [1_000_000, { syncs: "open", recoveryUs: "open", "faultMeanUs get": "noise" }],
  [300_000, { syncs: "open", recoveryUs: "noise", "faultMeanUs get": "noise" }],
])("a fall of another cost is noise for times, but not for totals: %i", (bytes, statuses) => {
  const usual = { syncs: 1_000_000, recoveryUs: 1_000_000, "faultMeanUs get": 1_000_000, bytes: 1_000_000 };
  const changes = [{ syncs: 8_000_000, recoveryUs: 8_000_000, "faultMeanUs get": 8_000_000 }, { bytes }];
  const pairs = changes.map((change) => ({
    before: { ...sample(), costs: usual },
    after: { ...sample(), costs: { ...usual, ...change } },
  }));
  const outliers = findOutliers(compareCosts(new Map([["s", pairs]])), pairs);
  expect(Object.fromEntries(outliers.map(({ cost, status }) => [cost, status]))).toEqual(statuses);
});

test("a small count, and a run in which only the number of successes has changed, are no outliers", () => {
  expect(compared([12], { usual: 1 }).outliers).toEqual([]);
  expect(compared([200], { operations: 10 }).outliers).toEqual([]);
  expect(compared([2_000], { operations: 1_000 }).outliers).toEqual([]);
});

test.each([
  [[900, 900, 900, 200, 200], "confirmed"],
  [[900, 900, 200, 200, 200], "unconfirmed"],
  [[900, 200, 200], "open"],
])("reruns with %j syncs leave an outlier %s", (reruns, status) => {
  const judged = classifyOutlier(
    compared([1_200]).outliers[0],
    sample(200),
    reruns.map((syncs) => sample(syncs)),
  );
  expect([judged.status, judged.change]).toEqual([status, status === "confirmed" ? "more" : undefined]);
});

test("the columns of the table agree with its ratio", () => {
  const [, ...rows] = costTable(compared([1_200, 4_800]));
  expect(rows).toHaveLength(3);
  for (const { cells } of rows) expect(cells[3] / cells[2] / cells[4]).toBeCloseTo(1, 1);
});

test("the summary names the largest rise of each scenario", () => {
  const rows = ["a", "b", "c", "d"].flatMap((scenario, i) =>
    ["syncs", "reads", "bytes"].map((cost, j) => ({
      scenario,
      cost,
      ratio: 20 - 3 * i - j,
      seed: "1",
      change: "more",
    })),
  );
  const [line] = costLines({ costs: { ...compared([]), rows } });
  expect(line.match(/\w has \d+/g)).toEqual(["a has 20", "b has 17", "c has 14", "d has 11"]);
});
