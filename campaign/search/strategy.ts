/** The strategies of a campaign: those that draw a plan from a seed, and those that earlier runs guide. */
import type { Strategy } from "../../nemesis/index.ts";

export type GuidedStrategy = "coverage" | "portfolio";
export type SearchStrategy = Strategy | GuidedStrategy;

export const GUIDED_STRATEGIES: readonly GuidedStrategy[] = ["coverage", "portfolio"];

export function isGuided(strategy: string | undefined): strategy is GuidedStrategy {
  return GUIDED_STRATEGIES.some((name) => name === strategy);
}
