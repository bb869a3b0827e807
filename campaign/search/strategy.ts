/**
 * The search strategies of a campaign. Some generate a plan from the seed alone, and guided ones use earlier results.
 */
import type { Strategy } from "../../nemesis/index.ts";

export type GuidedStrategy = "coverage" | "portfolio";
export type SearchStrategy = Strategy | GuidedStrategy;

export const GUIDED_STRATEGIES: readonly GuidedStrategy[] = ["coverage", "portfolio"];

export function isGuided(strategy: string | undefined): strategy is GuidedStrategy {
  return GUIDED_STRATEGIES.some((name) => name === strategy);
}
