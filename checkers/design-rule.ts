/**
 * Distinguishes the two classes of rules that monitors check. An obligation holds for every correct implementation. A
 * design rule describes how a system works today, so a correct change may break it. A violation counts as a broken
 * obligation unless its field `designRule` is set.
 */
import type { Violation } from "./monitor.ts";

/**
 * Matches the stack frames of helpers that only forward a violation, so that the frame of the rule itself can be found.
 * A bundler may append digits to function names.
 */
const REPORTER = /[ .#](designRule|report|violate|violationAt|fail|equal|same|notBefore|pace|replies|duties)\d*[ \]]/;

/**
 * Returns the value for `Violation.designRule`: an Error whose stack trace locates the rule. The stack is read only if
 * the violation is reported.
 */
export function designRule(): Error {
  return new Error();
}

/** Returns the file and line of the rule that called `designRule`, taken from the error's stack trace. */
export function placeOfRule({ stack = "" }: Error): string {
  const frame = stack.split("\n").find((line, i) => i > 0 && !REPORTER.test(line));
  return /^.*\/(checkers\/.*:\d+):\d+/.exec(frame?.replaceAll("\\", "/") ?? "")?.[1] ?? "at an unknown place";
}

/**
 * Appends a violation unless the list already has `countMax` of its class. Broken design rules and broken obligations
 * are counted separately, so that warnings about the design cannot crowd out a real failure.
 */
export function addViolation<V extends Violation>(violations: V[], violation: V, countMax: number): void {
  const isAlike = (other: V): boolean => (other.designRule === undefined) === (violation.designRule === undefined);
  if (violations.filter(isAlike).length < countMax) violations.push(violation);
}

const DEPARTURE = "the code differs from this rule of its design (";

export function departureText(place: string, what: string): string {
  return `${DEPARTURE}${place}): ${what}`;
}

/**
 * Extracts the rule's file and line from a message that contains a `departureText`; undefined for any other message.
 * Reports group broken design rules by this location.
 */
export function placeIn(text: string): string | undefined {
  return text.split(DEPARTURE)[1]?.split("): ")[0];
}

/**
 * Kinds of failure whose design rules were deleted, because other checks or cost comparisons find all their catalogued
 * bugs. Stored failures may still have these kinds.
 */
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

/**
 * Matches the kinds of failure of deleted design rules about Raft's files. They need a pattern, because they contain a
 * file path.
 */
const DELETED_FILE_RULES = /^raft\.files: .*, but it (keeps|closed|appended to) /;

/**
 * Kinds of failure that covered both design rules and obligations. Their design rules were deleted in 0.10.0, and their
 * obligations are still checked.
 */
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

/** True if this kind of failure was reported only by design rules that have been deleted. */
export function isOfDeletedRule(kind: string): boolean {
  return DELETED_KINDS.includes(kind) || DELETED_FILE_RULES.test(kind);
}
