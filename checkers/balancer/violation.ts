/** What the monitors of a balancer find: the rules, each with a name of its own. */
import { designRule } from "../design-rule.ts";
import type { Difference } from "../differences.ts";
import type { Violation } from "../monitor.ts";
import type { Origin } from "./record.ts";

/** The design rules. All other properties are obligations. */
const OF_DESIGN = [
  "balancer.choice-distinct",
  "balancer.choice-score",
  "balancer.choice-pool",
  "balancer.choice-newcomer",
  "balancer.load-spread",
  "balancer.unjustified-end",
  "balancer.overdue",
  "balancer.forgot",
  "balancer.poll-interval",
  "balancer.needless-step",
] as const;

export type BalancerProperty =
  | (typeof OF_DESIGN)[number]
  // No monitor reports these five any more, but stored results may have them.
  | `balancer.${"choice-history" | "forwarding" | "cost" | "publish-exact" | "reach-ignored"}`
  | "balancer.own-pause"
  | "balancer.breaker-cause"
  | "balancer.pending"
  | "balancer.connection-moved"
  | "balancer.answer-of-another"
  | "balancer.idle"
  | "balancer.breaker-probes"
  | "balancer.starvation"
  | "balancer.diff-exact"
  | "balancer.live-vip-removed"
  | "balancer.service-before-route"
  | "balancer.route-before-name"
  | "balancer.name-bijection"
  | "balancer.live-entry-removed"
  | "balancer.traffic-to-removed"
  | "balancer.traffic-to-unreachable"
  | "balancer.traffic-to-dead"
  | "balancer.installed-union"
  | "balancer.settled-requests"
  | "balancer.unrequested"
  | "balancer.tables-behind";

export type BalancerViolation = Violation & Origin & { readonly property: BalancerProperty };

/** What a property is about besides the objects that its messages name. */
const OBJECTS: { readonly [property in BalancerProperty]?: readonly string[] } = {
  "balancer.own-pause": ["packets"],
  "balancer.poll-interval": ["publisher"],
};

/** The violation of a rule that depends on one node only. */
export function violationAt(
  property: BalancerProperty,
  { host, incarnation }: Origin,
  message: string,
  differences: readonly Difference[] = [],
): BalancerViolation {
  const rule = OF_DESIGN.some((each) => each === property) && { designRule: designRule() };
  return { property, host, incarnation, message, about: [...(OBJECTS[property] ?? []), host], differences, ...rule };
}

/** Kept of one monitor, or of one property; later ones of a broken run say nothing new. */
export const VIOLATIONS_MAX = 50;
