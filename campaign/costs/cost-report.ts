/** The comparison of costs, as report.json has it. */

/** The comparison of costs with a baseline (docs/campaigns/costs.md). */
export type CostReport = {
  /** The path of the baseline. */
  readonly baseline: string;
  /** With --cost-limit. */
  readonly limit?: number;
  /** `seeds` were compared: none if too few were comparable. `omission` says why some or all were not. */
  readonly scenarios: readonly { readonly name: string; readonly seeds: number; readonly omission?: string }[];
  /** The largest changes come first. */
  readonly rows: readonly CostRow[];
};

/** One cost of one scenario. */
export type CostRow = {
  readonly scenario: string;
  /** Its name in `RunResult.costs`, or "marks" and the name of a mark. */
  readonly cost: string;
  /** The number of seeds that have this cost. */
  readonly seeds: number;
  /** The means over those seeds, for each successful operation if the cost grows with their number. */
  readonly before: number;
  readonly after: number;
  /** The geometric mean of the seeds' ratios. */
  readonly ratio: number;
  /** The seed that shows the change best. */
  readonly seed: string;
  /** Absent if chance may explain the ratio. "new": the baseline has no cost of this subject, which may be renamed. */
  readonly change?: "more" | "less" | "new";
};

export function isOverLimit({ change, ratio }: CostRow, limit: number | undefined): boolean {
  return limit !== undefined && change === "more" && ratio > limit;
}
