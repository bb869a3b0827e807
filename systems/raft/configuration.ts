/**
 * Who belongs to a Raft group, and whose word counts: the one place where a quorum is counted. Elections, pre-votes,
 * commits, confirmed reads and the check for a quorum all ask `reachedByQuorum`; configuration.test.ts keeps it so.
 */
import { U16 } from "../kit/fixed-shapes.ts";
import { listOf, type Shape, struct } from "../kit/shape.ts";
import type { NodeId } from "./message.ts";

export type Configuration = {
  /** Members whose majority decides, in ascending order. Empty: this node does not know of any group yet. */
  readonly voters: readonly NodeId[];
  /**
   * The voters before a change that is under way: until it ends, their majority has to agree as well (paper, section
   * 6). Empty at any other time.
   */
  readonly outgoing: readonly NodeId[];
  /** Members that get the log and count for nothing (thesis, section 4.2.1). */
  readonly learners: readonly NodeId[];
};

/** Of a node that was started without a group: it waits for a leader to tell it of one. */
export const NO_CONFIGURATION: Configuration = { voters: [], outgoing: [], learners: [] };

/** A group of these voters, with no change under way. */
export function configurationOf(voters: readonly NodeId[]): Configuration {
  return { voters: [...voters].sort((a, b) => a - b), outgoing: [], learners: [] };
}

/**
 * The largest number that a quorum has reached: an index held, a round answered, 1 for a vote. Never below 0; 0 without
 * voters.
 */
export function reachedByQuorum({ voters, outgoing }: Configuration, reachedBy: (id: NodeId) => number): number {
  const reached = reachedByMajority(voters, reachedBy);
  return outgoing.length === 0 ? reached : Math.min(reached, reachedByMajority(outgoing, reachedBy));
}

function reachedByMajority(voters: readonly NodeId[], reachedBy: (id: NodeId) => number): number {
  // Descending, by insertion: for a handful of voters, at every reply, several times as fast as `sort`.
  const values = new Array<number>(voters.length);
  for (let next = 0; next < values.length; next++) {
    const value = reachedBy(voters[next]!);
    let place = next;
    for (; place > 0 && values[place - 1]! < value; place--) values[place] = values[place - 1]!;
    values[place] = value;
  }
  return values[Math.floor(voters.length / 2)] ?? 0;
}

/** Do these members suffice to decide? */
export function isQuorum(configuration: Configuration, isIn: (id: NodeId) => boolean): boolean {
  return reachedByQuorum(configuration, (id) => (isIn(id) ? 1 : 0)) === 1;
}

/** Everybody who gets the log, in ascending order. */
export function membersOf({ voters, outgoing, learners }: Configuration): readonly NodeId[] {
  if (outgoing.length + learners.length === 0) return voters;
  return [...new Set([...voters, ...outgoing, ...learners])].sort((a, b) => a - b);
}

export function isVoter({ voters, outgoing }: Configuration, id: NodeId): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** Is a change under way whose voters of before still have a say? */
export function isJoint({ outgoing }: Configuration): boolean {
  return outgoing.length > 0;
}

/**
 * What a change leads to at once: joint, unless a single voter comes or goes. New members are learners, `promote` names
 * learners.
 */
export function changedConfiguration(
  { voters, learners }: Configuration,
  change: { readonly add: readonly NodeId[]; readonly promote: readonly NodeId[]; readonly remove: readonly NodeId[] },
): Configuration {
  const { add, promote, remove } = change;
  const staying = voters.filter((id) => !remove.includes(id));
  const isOneStep = voters.length - staying.length + promote.length <= 1;
  return {
    voters: [...staying, ...promote].sort((a, b) => a - b),
    outgoing: isOneStep ? [] : voters,
    learners: [...learners, ...add].filter((id) => !remove.includes(id) && !promote.includes(id)).sort((a, b) => a - b),
  };
}

/** What follows a joint configuration once it is committed. */
export function finalConfiguration({ voters, learners }: Configuration): Configuration {
  return { voters, outgoing: [], learners };
}

export const NODE_IDS: Shape<readonly NodeId[]> = listOf(U16, U16);

export const CONFIGURATION: Shape<Configuration> = struct({ voters: NODE_IDS, outgoing: NODE_IDS, learners: NODE_IDS });
