/** The strategies of a campaign: those that draw a plan from a seed, and those that earlier runs guide. */
import type { Strategy } from "../../nemesis/index.ts";

export type GuidedStrategy = "coverage" | "portfolio";
export type SearchStrategy = Strategy | GuidedStrategy;

export const GUIDED_STRATEGIES: readonly GuidedStrategy[] = ["coverage", "portfolio"];

export function isGuided(strategy: string | undefined): strategy is GuidedStrategy {
  return GUIDED_STRATEGIES.some((name) => name === strategy);
}

/** `<base>/<strategy>/<round>/<n>` names a run of a guided search, which only its repro can make again. */
export function isGuidedRun(name: string): boolean {
  return isGuided(/\/(\w+)\/\d+\/\d+$/.exec(name)?.[1]);
}

/** `<base>/aimed/<n>` names an aimed run. It depends on earlier runs, so it too needs its repro. */
export function isAimedRun(name: string): boolean {
  return /\/aimed\/\d+$/.test(name);
}
