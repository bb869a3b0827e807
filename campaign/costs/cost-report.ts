/** The types of the cost comparison in report.json. */

/** The comparison of costs with a baseline (docs/campaigns/costs.md). */
export type CostReport = {
  /** The path of the baseline. */
  readonly baseline: string;
  /** The highest allowed cost ratio. Present only if `--cost-limit` was given. */
  readonly limit?: number;
  /**
   * For each scenario, `seeds` is the number of seeds compared, or 0 if too few were comparable. `omission` explains
   * why some or all seeds were left out.
   */
  readonly scenarios: readonly { readonly name: string; readonly seeds: number; readonly omission?: string }[];
  /** One row for each cost of each scenario, with the largest changes first. */
  readonly rows: readonly CostRow[];
  /** Individual seeds in which a cost has risen far above the limit, confirmed rises first. Absent before 0.9.0. */
  readonly outliers?: readonly Outlier[];
  /** Messages about anything else that the comparison could not take into account. */
  readonly notes?: readonly string[];
};

/** The comparison of one cost of one scenario with the baseline. */
export type CostRow = {
  readonly scenario: string;
  /** The name of the cost: a key of `RunResult.costs`, or "marks" followed by the name of a mark. */
  readonly cost: string;
  /** The number of seeds that have this cost. */
  readonly seeds: number;
  /**
   * The cost's mean over the compared seeds in the baseline. `after` is the current mean. A cost that grows with the
   * number of operations is given per successful operation.
   */
  readonly before: number;
  readonly after: number;
  /** The geometric mean, over the seeds, of the current cost divided by the baseline cost. */
  readonly ratio: number;
  /** The geometric means whose quotient is `ratio`. Absent for a single seed, and before 0.9.0. */
  readonly geometric?: { readonly before: number; readonly after: number };
  /**
   * Set if the cost is a mark listed in the scenario's `limits.exemptMarks`. A rise then does not fail the campaign.
   */
  readonly isExempt?: true;
  /** The seed that best illustrates the change in this cost. */
  readonly seed: string;
  /**
   * How the cost has changed. Absent if chance may explain the ratio. "new" means that the baseline lacks this named
   * cost, as after a message type is renamed.
   */
  readonly change?: "more" | "less" | "new";
};

/** A large rise of one cost in a single seed. `change` is set only if reruns have confirmed the rise. */
export type Outlier = CostRow & {
  /**
   * "confirmed": reruns showed the rise too. "open": the seed was not rerun. "unconfirmed": most reruns did not show
   * the rise. "noise": chance can explain the rise.
   */
  readonly status: "confirmed" | "open" | "unconfirmed" | "noise";
};

export function rowsOverLimit(costs: CostReport | undefined): CostRow[] {
  return [...(costs?.rows ?? []), ...(costs?.outliers ?? [])].filter((row) => isOverLimit(row, costs?.limit));
}

export function isOverLimit({ change, ratio, isExempt }: CostRow, limit: number | undefined): boolean {
  return limit !== undefined && change === "more" && ratio > limit && isExempt !== true;
}
