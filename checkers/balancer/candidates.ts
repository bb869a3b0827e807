/**
 * Among which backends a choice had to draw, by what the node knew: its service, its reach and the breakers that follow
 * from its attempts.
 *
 * Candidates are the backends with a weight whose agents are in reach, or all with a weight when none is. The best
 * class of them that has a member is drawn from. Sets that are too large to be looked at whole are judged as far as two
 * draws can be: whoever was drawn belongs to them, has the weight that stands in the table, and is of the class that
 * the choice says.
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
  /** Entries of the service that have a weight. */
  readonly service: readonly Entry[];
  /** Empty: nothing is known, and all count. */
  readonly reachable: ReadonlySet<string>;
  /** Whether the breaker of a backend lets a connection through now. */
  readonly admits: (backend: string) => boolean;
  /** Sets up to this size are looked at whole. */
  readonly wholeScanMax: number;
};

/** A backend without cost that has an attempt under way scores this at least (docs/systems/balancer.md). */
const PENALTY = 68_719_476_736;

/** The classes of candidates, the best first. */
export const CLASS_NAMES: readonly [string, string, string] = ["available", "unreachable", "blocked by the breaker"];

/** The backends that the balancer put in another class than their reach and their attempts give. */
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

/** One sentence of what is wrong with the set that was drawn from; null when nothing is. */
export function poolFault(record: ChoiceRecord, knowledge: Knowledge): string | null {
  const weights = candidatesOf(knowledge);
  for (const { backend, weight } of drawnOf(record)) {
    const standing = weights.get(backend);
    const vip = record.vip;
    if (standing === undefined)
      return `${backend} was drawn for ${vip}, but is not among its candidates [${[...weights.keys()].join(", ")}]`;
    if (standing !== weight)
      return `${backend} was drawn for ${vip} with weight ${weight}, but its entry has weight ${standing}`;
  }
  if (record.candidates !== weights.size)
    return `the choice for ${record.vip} had ${record.candidates} candidates, but ${weights.size} backends are eligible`;
  return classFault(record, [...weights.keys()], knowledge);
}

/** The score of a candidate is the one that its cost and its pending attempts give. */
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
