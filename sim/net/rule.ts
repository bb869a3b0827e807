/**
 * Defines network rules, which faults and scenarios apply to links, and computes the combined effect of several rules
 * on one link.
 *
 * If any rule blocks or holds the link, it is blocked or held. For rates (loss, duplicate, corrupt, reorder) the
 * highest applies, because all rules test the same random outcome of a packet. Delays add up. For slow links, the
 * smallest bandwidth and capacity apply, and latency factors multiply. Removing one rule therefore never changes what
 * another rule does to a packet. If two rules would have the same effect on a packet, it is attributed to the rule that
 * was added first.
 */
import type { ActiveFault } from "../kernel.ts";
import { type CompiledLatency, compileLatency, threshold } from "./latency.ts";
import type { Link } from "./link.ts";
import { isSameMachine, machineIndexOf } from "./net-host.ts";
import type { LinkProperties, Odds, Overflow, RuleProperties } from "./properties.ts";

/**
 * The directed links that a rule applies to, by host name: all links from a host in `from` to a host in `to`, or
 * exactly the listed `pairs`.
 */
export type RuleScope =
  | { readonly from: readonly string[]; readonly to: readonly string[] }
  | { readonly pairs: readonly (readonly [from: string, to: string])[] };

export type RuleOptions = RuleScope & {
  readonly props: RuleProperties;
  /** The fault to which the rule's effects are attributed, or null if the rule belongs to no fault. */
  readonly fault: ActiveFault | null;
};

/**
 * A rate, converted to thresholds for 32-bit random outcomes. A packet is affected if its outcome is below the
 * applicable threshold.
 */
export type CompiledOdds = {
  readonly below: number;
  readonly belowAfterHit: number;
  readonly belowAfterMiss: number;
  readonly isCorrelated: boolean;
  /** The numbers of the flows whose last packet was affected. Maintained only for correlated rates. */
  readonly lastHit: Set<number>;
};

export type Rule = {
  readonly matches: (fromIndex: number, toIndex: number) => boolean;
  readonly fault: ActiveFault | null;
  readonly props: RuleProperties;
  readonly loss: CompiledOdds | null;
  /** The rate of duplication. Null if the rule does not duplicate packets, or has used up its limit of copies. */
  duplicate: CompiledOdds | null;
  copiesLeft: number;
  readonly corrupt: CompiledOdds | null;
  readonly reorder: CompiledOdds | null;
  readonly delay: CompiledLatency | null;
  readonly delayOdds: CompiledOdds | null;
  delaysLeft?: number | undefined;
  /** The release time of each delayed datagram and its identical retries, keyed by link and contents. */
  releasesUs?: Map<string, number>;
};

/**
 * The current behaviour of a link: its own properties combined with all rules that apply to it. Links without rules or
 * overrides share one instance.
 */
export type Effective = {
  /**
   * True if the link has no rules, and no properties besides latency and capacity, so that packets can take the fast
   * path.
   */
  readonly isPlain: boolean;
  readonly latency: CompiledLatency;
  /** The link's latency without the effect of rules. */
  readonly ownLatency: CompiledLatency;
  readonly lossBelow: number;
  readonly duplicateBelow: number;
  readonly corruptBelow: number;
  readonly reorderBelow: number;
  readonly reorderDelayUsMax: number;
  /** The link's bandwidth without the effect of rules; `bytesPerSecond` includes them. In both, 0 means unlimited. */
  readonly ownBytesPerSecond: number;
  readonly bytesPerSecond: number;
  readonly ownCapacity: number;
  readonly capacity: number;
  readonly overflow: Overflow;
  readonly rules: readonly Rule[];
  readonly block: Rule | null;
  readonly hold: Rule | null;
  /**
   * The rule that limits the link's bandwidth, or null if none does. `crowding` and `stretching` are the same for its
   * capacity and its latency.
   */
  readonly narrowing: Rule | null;
  readonly crowding: Rule | null;
  readonly stretching: Rule | null;
};

export function compileRule(options: RuleOptions, indexOf: (name: string) => number): Rule {
  const { props } = options;
  return {
    matches: compileScope(options, indexOf),
    fault: options.fault,
    props,
    loss: compileOdds(props.loss),
    duplicate: compileOdds(props.duplicate),
    copiesLeft: props.duplicate?.copiesMax ?? Number.POSITIVE_INFINITY,
    corrupt: compileOdds(props.corrupt),
    reorder: compileOdds(props.reorder),
    delay: props.delay === undefined ? null : compileLatency(props.delay),
    delayOdds: compileOdds(props.delay?.odds),
    delaysLeft: props.delay?.messagesMax,
  };
}

/**
 * Combines a link's own properties with the rules that apply to it. `rules` must be in the order in which they were
 * added.
 */
export function compileEffective(own: LinkProperties, rules: readonly Rule[]): Effective {
  const bandwidth = smallest(own.bytesPerSecond ?? Number.POSITIVE_INFINITY, rules, "bytesPerSecond");
  const capacity = smallest(own.capacityPackets, rules, "capacityPackets");
  let times = 1;
  for (const rule of rules) times *= rule.props.slow?.latencyTimes ?? 1;
  const rates = own.lossPerMillion + own.duplicatePerMillion + own.corruptPerMillion + own.reorderPerMillion;
  return {
    isPlain: rules.length === 0 && rates === 0 && own.bytesPerSecond === null,
    latency: compileLatency(own.latency, times),
    ownLatency: compileLatency(own.latency),
    lossBelow: threshold(own.lossPerMillion),
    duplicateBelow: threshold(own.duplicatePerMillion),
    corruptBelow: threshold(own.corruptPerMillion),
    reorderBelow: threshold(own.reorderPerMillion),
    reorderDelayUsMax: own.reorderDelayUsMax,
    ownBytesPerSecond: own.bytesPerSecond ?? 0,
    bytesPerSecond: bandwidth.value === Number.POSITIVE_INFINITY ? 0 : bandwidth.value,
    ownCapacity: own.capacityPackets,
    capacity: capacity.value,
    overflow: own.overflow,
    rules,
    block: rules.find((rule) => rule.props.block === true) ?? null,
    hold: rules.find((rule) => rule.props.hold === true) ?? null,
    narrowing: bandwidth.by,
    crowding: capacity.by,
    stretching: times === 1 ? null : (rules.find((rule) => (rule.props.slow?.latencyTimes ?? 1) > 1) ?? null),
  };
}

/**
 * True if a packet with this random outcome is affected by the rate. It updates the state of a correlated rate, so call
 * it exactly once for each packet of the flow.
 */
export function hits(odds: CompiledOdds, outcome: number, flowNumber: number): boolean {
  if (!odds.isCorrelated) return outcome < odds.below;
  const isHit = outcome < (odds.lastHit.has(flowNumber) ? odds.belowAfterHit : odds.belowAfterMiss);
  if (isHit) odds.lastHit.add(flowNumber);
  else odds.lastHit.delete(flowNumber);
  return isHit;
}

export function ruleIsOn(rule: Rule, link: Link): boolean {
  return !isSameMachine(link.from, link.to) && rule.matches(machineIndexOf(link.from), machineIndexOf(link.to));
}

function smallest(
  own: number,
  rules: readonly Rule[],
  field: "bytesPerSecond" | "capacityPackets",
): { readonly value: number; readonly by: Rule | null } {
  let value = own;
  let by: Rule | null = null;
  for (const rule of rules) {
    const limit = rule.props.slow?.[field];
    if (limit === undefined || limit >= value) continue;
    value = limit;
    by = rule;
  }
  return { value, by };
}

function compileScope(scope: RuleScope, indexOf: (name: string) => number): Rule["matches"] {
  if ("pairs" in scope) {
    const pairs = new Map<number, Set<number>>();
    for (const [from, to] of scope.pairs) {
      const targets = pairs.get(indexOf(from)) ?? new Set();
      pairs.set(indexOf(from), targets.add(indexOf(to)));
    }
    return (fromIndex, toIndex) => pairs.get(fromIndex)?.has(toIndex) === true;
  }
  const from = new Set(scope.from.map(indexOf));
  const to = new Set(scope.to.map(indexOf));
  return (fromIndex, toIndex) => from.has(fromIndex) && to.has(toIndex);
}

function compileOdds(odds: Odds | undefined): CompiledOdds | null {
  if (odds === undefined) return null;
  const p = odds.perMillion;
  const c = odds.correlationPerMillion ?? 0;
  return {
    below: threshold(p),
    belowAfterHit: threshold(p + (c * (1_000_000 - p)) / 1_000_000),
    belowAfterMiss: threshold((p * (1_000_000 - c)) / 1_000_000),
    isCorrelated: c > 0,
    lastHit: new Set(),
  };
}
