/** The names of the properties that the balancer's monitors check, and the type of their violations. */
import { designRule } from "../design-rule.ts";
import type { Difference } from "../differences.ts";
import type { Violation } from "../monitor.ts";
import type { Origin } from "./record.ts";

/**
 * The properties that describe the current design, and only warn when broken. Breaking any other property fails the
 * run.
 */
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
  // No monitor reports these five properties, but stored results may contain them.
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

/** Additional subjects of a property's violations, which go into `about` together with the host. */
const OBJECTS: { readonly [property in BalancerProperty]?: readonly string[] } = {
  "balancer.own-pause": ["packets"],
  "balancer.poll-interval": ["publisher"],
};

/** Creates a violation of a property at one node, and marks it if the property is only a design rule. */
export function violationAt(
  property: BalancerProperty,
  { host, incarnation }: Origin,
  message: string,
  differences: readonly Difference[] = [],
): BalancerViolation {
  const rule = OF_DESIGN.some((each) => each === property) && { designRule: designRule() };
  return { property, host, incarnation, message, about: [...(OBJECTS[property] ?? []), host], differences, ...rule };
}

/** Maximum number of violations kept per monitor or per property. Later ones in a broken run add no information. */
export const VIOLATIONS_MAX = 50;
