/**
 * Checks that the balancer drew a backend from the right set, given what its node knew: the service's backends, the
 * reachable nodes and the state of the circuit breakers.
 *
 * The candidates are the backends with a positive weight on reachable nodes, or on all nodes if none is reachable. The
 * balancer must draw from the best non-empty class of candidates (`CLASS_NAMES`). If the set is too large for the
 * balancer to scan completely, the checks concern mainly the two backends drawn: each must be a candidate, have the
 * weight in the table, and belong to the reported class.
 */
import type { Difference } from "../differences.ts";
import { agentOf, splitBackend } from "./backends.ts";
import type { CandidateRecord, ChoiceRecord } from "./record.ts";

export type Entry = { readonly backend: string; readonly agent: string; readonly weight: number };

export function parseEntry(text: string): Entry {
  const [backend, weight] = splitBackend(text);
  return { backend, agent: agentOf(backend), weight };
}

export type Knowledge = {
  /** The service's backends that have a positive weight. */
  readonly service: readonly Entry[];
  /** The nodes that the balancer considers reachable. An empty set means that it has no information, so all count. */
  readonly reachable: ReadonlySet<string>;
  /** True if the backend's circuit breaker currently admits a connection. */
  readonly admits: (backend: string) => boolean;
  /** The balancer scans a backend set completely if it has at most this many members. */
  readonly wholeScanMax: number;
};

/**
 * The minimum score of a backend that has pending attempts but no latency cost. It exceeds the score of every backend
 * that has a latency cost.
 */
const PENALTY = 68_719_476_736;

/** The names of the priority classes of candidate backends, best first. */
export const CLASS_NAMES: readonly [string, string, string] = ["available", "unreachable", "blocked by the breaker"];

/**
 * Returns the backends whose class, as the balancer reported it, differs from the class that follows from their
 * reachability and failed attempts.
 */
export function classDifferences(record: ChoiceRecord, knowledge: Knowledge): readonly Difference[] {
  const { passedOver, candidateClass } = record;
  return [...candidatesOf(knowledge).keys()].flatMap((backend) => {
    const actual = passedOver?.find((each) => each.backend === backend)?.candidateClass ?? candidateClass;
    const expected = classOf(backend, knowledge);
    if (passedOver === undefined || actual === expected) return [];
    const sides = ["to the balancer", "according to its attempts and reach"] as const;
    return [{ about: backend, actual: CLASS_NAMES[actual], expected: CLASS_NAMES[expected], sides }];
  });
}

/**
 * Describes what is wrong with the set of backends that the balancer drew from, or returns null if the set is correct.
 */
export function poolFault(record: ChoiceRecord, knowledge: Knowledge): string | null {
  const weights = candidatesOf(knowledge);
  for (const { backend, weight } of drawnOf(record)) {
    const tableWeight = weights.get(backend);
    const vip = record.vip;
    if (tableWeight === undefined)
      return `${backend} was drawn for ${vip}, but is not among its candidates [${[...weights.keys()].join(", ")}]`;
    if (tableWeight !== weight)
      return `${backend} was drawn for ${vip} with weight ${weight}, but its entry has weight ${tableWeight}`;
  }
  if (record.candidates !== weights.size)
    return `the choice for ${record.vip} had ${record.candidates} candidates, but ${weights.size} backends are eligible`;
  return classFault(record, [...weights.keys()], knowledge);
}

/**
 * Returns an error message if a candidate's score does not follow from its cost and pending attempts, otherwise null.
 */
export function scoreFault({ backend, costQ8, pending, score }: CandidateRecord): string | null {
  const known = Math.min(costQ8 * (pending + 1), PENALTY - 1);
  const expected = costQ8 > 0 ? known : pending === 0 ? 0 : PENALTY + Math.min(pending, 65_535);
  if (score === expected) return null;
  return `${backend} with cost ${costQ8} and ${pending} pending has score ${score}, not ${expected}`;
}

function classFault(record: ChoiceRecord, candidates: readonly string[], knowledge: Knowledge): string | null {
  const { vip, candidateClass, pool } = record;
  const classes = candidates.map((backend) => classOf(backend, knowledge));
  for (const { backend } of drawnOf(record)) {
    const found = classOf(backend, knowledge);
    if (found !== candidateClass)
      return `${backend} was drawn for ${vip} as ${CLASS_NAMES[candidateClass]}, but is ${CLASS_NAMES[found]}`;
  }
  if (pool > 1 && record.other === null) return `the choice for ${vip} drew only one of ${pool} backends`;
  const members = classes.filter((each) => each === candidateClass).length;
  if (pool > members)
    return `the choice for ${vip} drew from ${pool} backends that are ${CLASS_NAMES[candidateClass]}, but there are ${members}`;
  if (candidates.length > knowledge.wholeScanMax)
    return candidateClass === 0 && pool > 2 ? `the scan for ${vip} went on after it had two good candidates` : null;
  const best = Math.min(...classes);
  if (best !== candidateClass)
    return `the choice for ${vip} drew from backends that are ${CLASS_NAMES[candidateClass]}, but some are ${CLASS_NAMES[best]}`;
  return pool === members
    ? null
    : `the choice for ${vip} drew from ${pool} backends that are ${CLASS_NAMES[best]}, but there are ${members}`;
}

function candidatesOf({ service, reachable }: Knowledge): ReadonlyMap<string, number> {
  const inReach = service.filter(({ agent }) => reachable.has(agent));
  const weights = new Map<string, number>();
  for (const { backend, weight } of inReach.length > 0 ? inReach : service) weights.set(backend, weight);
  return weights;
}

function classOf(backend: string, { reachable, admits }: Knowledge): number {
  if (!admits(backend)) return 2;
  return isReachable(backend, reachable) ? 0 : 1;
}

function isReachable(backend: string, reachable: ReadonlySet<string>): boolean {
  return reachable.size === 0 || reachable.has(agentOf(backend));
}

function drawnOf({ chosen, other }: ChoiceRecord): readonly CandidateRecord[] {
  return other === null ? [chosen] : [chosen, other];
}
