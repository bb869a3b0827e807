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
  /** The single seeds that have risen far above the limit, the confirmed ones first. Absent before 0.9.0. */
  readonly outliers?: readonly Outlier[];
  /** What else the comparison could not take into account. */
  readonly notes?: readonly string[];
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
  /** The geometric means whose quotient is `ratio`. Absent for a single seed, and before 0.9.0. */
  readonly geometric?: { readonly before: number; readonly after: number };
  /** The scenario lists this mark in `limits.exemptMarks`. */
  readonly isExempt?: true;
  /** The seed that shows the change best. */
  readonly seed: string;
  /** Absent if chance may explain the ratio. "new": the baseline has no cost of this subject, which may be renamed. */
  readonly change?: "more" | "less" | "new";
};

/** One cost of one seed. It has a `change` if reruns have confirmed the rise. */
export type Outlier = CostRow & {
  /** "noise": chance can explain it. "open": it was not rerun. "unconfirmed": most reruns did not show it. */
  readonly status: "confirmed" | "open" | "unconfirmed" | "noise";
};

export function rowsOverLimit(costs: CostReport | undefined): CostRow[] {
  return [...(costs?.rows ?? []), ...(costs?.outliers ?? [])].filter((row) => isOverLimit(row, costs?.limit));
}

export function isOverLimit({ change, ratio, isExempt }: CostRow, limit: number | undefined): boolean {
  return limit !== undefined && change === "more" && ratio > limit && isExempt !== true;
}
