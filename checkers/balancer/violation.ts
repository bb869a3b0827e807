/** What the monitors of a balancer find: the rules, each with a name of its own. */
import type { Difference } from "../differences.ts";
import type { Violation } from "../monitor.ts";
import type { Origin } from "./record.ts";

export type BalancerProperty =
  | "balancer.pending"
  | "balancer.connection-moved"
  | "balancer.answer-of-another"
  | "balancer.idle"
  | "balancer.choice-distinct"
  | "balancer.choice-score"
  | "balancer.choice-pool"
  | "balancer.choice-newcomer"
  | "balancer.choice-history"
  | "balancer.breaker-probes"
  | "balancer.starvation"
  | "balancer.load-spread"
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
  | "balancer.forwarding"
  | "balancer.unjustified-end"
  | "balancer.own-pause"
  | "balancer.overdue"
  | "balancer.cost"
  | "balancer.forgot"
  | "balancer.publish-exact"
  | "balancer.poll-interval"
  | "balancer.unrequested"
  | "balancer.needless-step"
  | "balancer.tables-behind"
  | "balancer.reach-ignored";

export type BalancerViolation = Violation & Origin & { readonly property: BalancerProperty };

/** What a property is about besides the objects that its messages name. */
const OBJECTS: { readonly [property in BalancerProperty]?: readonly string[] } = {
  "balancer.forwarding": ["packets"],
  "balancer.own-pause": ["packets"],
  "balancer.poll-interval": ["publisher"],
  "balancer.reach-ignored": ["reachable nodes"],
};

/** The violation of a rule that depends on one node only. */
export function violationAt(
  property: BalancerProperty,
  { host, incarnation }: Origin,
  message: string,
  differences: readonly Difference[] = [],
): BalancerViolation {
  return { property, host, incarnation, message, about: [...(OBJECTS[property] ?? []), host], differences };
}

/** Kept of one monitor, or of one property; later ones of a broken run say nothing new. */
export const VIOLATIONS_MAX = 50;
