/**
 * An obligation holds for every correct implementation. A design rule describes how a system works today, so a correct
 * change may depart from it. A violation is of an obligation unless it has `designRule`.
 */
import type { Violation } from "./monitor.ts";

/** Options of the exported monitors `IdleMonitor` and `TrafficMonitor`. */
export type AddedObligations = {
  /**
   * Also reports a connection that stays long after it became idle, and a breaker that opens too early. Default: false,
   * because these checks could fail a user's working test.
   */
  readonly hasAddedObligations?: boolean;
  /** @deprecated No exported monitor has ever read this option. */
  readonly hasProgressBounds?: boolean;
};

/** The functions that only pass on what a rule has found. A bundler may number their names. */
const REPORTER = /[ .#](designRule|report|violate|violationAt|fail|equal|same|notBefore|pace|replies|duties)\d*[ \]]/;

/** The value for `Violation.designRule`. Its stack is read only if the violation is reported. */
export function designRule(): Error {
  return new Error();
}

/** The file and line of the rule that called `designRule`. */
export function placeOfRule({ stack = "" }: Error): string {
  const frame = stack.split("\n").find((line, i) => i > 0 && !REPORTER.test(line));
  return /^.*\/(checkers\/.*:\d+):\d+/.exec(frame?.replaceAll("\\", "/") ?? "")?.[1] ?? "at an unknown place";
}

/** Each sort has its own limit, so that departures from the design cannot crowd out a broken obligation. */
export function addViolation<V extends Violation>(violations: V[], violation: V, countMax: number): void {
  const isAlike = (other: V): boolean => (other.designRule === undefined) === (violation.designRule === undefined);
  if (violations.filter(isAlike).length < countMax) violations.push(violation);
}

const DEPARTURE = "the code differs from this rule of its design (";

export function departureText(place: string, what: string): string {
  return `${DEPARTURE}${place}): ${what}`;
}

/** The place in a warning or reason that has a `departureText`. Reports group departures by it. */
export function placeIn(text: string): string | undefined {
  return text.split(DEPARTURE)[1]?.split("): ")[0];
}

/** Obligations or costs find all catalogued bugs of these rules. Stored failures may still have their kinds. */
const DELETED_KINDS: readonly string[] = [
  "balancer-forwarding: balancer.forwarding",
  "balancer-history: balancer.cost",
  "balancer-listener: balancer.reach-ignored",
  "balancer-publisher: balancer.publish-exact",
  "balancer-traffic: balancer.choice-history",
  "crdt-protocol: crdt-inputs",
  "crdt-protocol: crdt-progress",
  "crdt-protocol: crdt-status",
  "crdt-protocol: crdt-traffic",
  "membership-protocol: membership-entropy",
  "membership-protocol: membership-forwarding",
  "membership-protocol: membership-overlay",
  "membership-protocol: membership-probes",
  "membership-protocol: membership-repair",
  "membership-protocol: membership-sync",
  "membership-protocol: membership-view-file",
  "raft.turns: raft.compaction",
];

/** These kinds contain the path of a file. */
const DELETED_FILE_RULES = /^raft\.files: .*, but it (keeps|closed|appended to) /;

/** Each of these kinds has lost its design rules in 0.10.0, and still has obligations. */
export const SHARED_KINDS: readonly string[] = [
  "crdt-protocol: crdt-releases",
  "membership-protocol: membership-gossip",
  "membership-protocol: membership-map",
  "membership-protocol: membership-news",
  "membership-protocol: membership-routing",
  "membership-protocol: membership-subscriptions",
  "membership-protocol: membership-suspicion",
  "raft.turns: raft.elections",
  "raft.turns: raft.leadership",
  "raft.turns: raft.reads",
  "raft.turns: raft.replication",
  "raft.turns: raft.reports",
  "raft.turns: raft.requests",
  "raft.turns: raft.responses",
];

/** Whether all failures of this kind were of design rules that no longer exist. */
export function isOfDeletedRule(kind: string): boolean {
  return DELETED_KINDS.includes(kind) || DELETED_FILE_RULES.test(kind);
}
