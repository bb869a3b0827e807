/**
 * The membership of a Raft group, and the only place where quorums are computed. Elections, pre-votes, commits, read
 * confirmations and CheckQuorum all use `reachedByQuorum`, which configuration.test.ts enforces.
 */
import { U16 } from "../kit/fixed-shapes.ts";
import { listOf, type Shape, struct } from "../kit/shape.ts";
import type { NodeId } from "./message.ts";

export type Configuration = {
  /** The ids of the voting members, in ascending order. Empty if this node has not received a configuration yet. */
  readonly voters: readonly NodeId[];
  /**
   * During a joint change, the voters of the old configuration. Every decision then also needs a majority of these
   * voters (Raft paper, section 6). Empty at any other time.
   */
  readonly outgoing: readonly NodeId[];
  /** Members that receive the log, but do not count towards any quorum (Raft thesis, section 4.2.1). */
  readonly learners: readonly NodeId[];
};

/** The empty configuration of a node that joins a group, until a leader sends it the real configuration. */
export const NO_CONFIGURATION: Configuration = { voters: [], outgoing: [], learners: [] };

/** Returns a configuration with these voters, no learners and no joint change. */
export function configurationOf(voters: readonly NodeId[]): Configuration {
  return { voters: [...voters].sort((a, b) => a - b), outgoing: [], learners: [] };
}

/**
 * Returns the highest value that all members of some quorum have reached. `reachedBy` gives each member's value, such
 * as its match index, its last heartbeat round, or 1 for a vote. Returns 0 if there are no voters.
 */
export function reachedByQuorum({ voters, outgoing }: Configuration, reachedBy: (id: NodeId) => number): number {
  const reached = reachedByMajority(voters, reachedBy);
  return outgoing.length === 0 ? reached : Math.min(reached, reachedByMajority(outgoing, reachedBy));
}

function reachedByMajority(voters: readonly NodeId[], reachedBy: (id: NodeId) => number): number {
  // Sort in descending order by insertion. This runs for every reply, and for a few voters it is several times as fast
  // as `sort`.
  const values = new Array<number>(voters.length);
  for (let next = 0; next < values.length; next++) {
    const value = reachedBy(voters[next]!);
    let place = next;
    for (; place > 0 && values[place - 1]! < value; place--) values[place] = values[place - 1]!;
    values[place] = value;
  }
  return values[Math.floor(voters.length / 2)] ?? 0;
}

/**
 * Returns true if the members for which `isIn` is true form a quorum. A joint configuration needs a majority of both
 * sets of voters.
 */
export function isQuorum(configuration: Configuration, isIn: (id: NodeId) => boolean): boolean {
  return reachedByQuorum(configuration, (id) => (isIn(id) ? 1 : 0)) === 1;
}

/** Returns the ids of all voters, outgoing voters and learners, in ascending order. */
export function membersOf({ voters, outgoing, learners }: Configuration): readonly NodeId[] {
  if (outgoing.length + learners.length === 0) return voters;
  return [...new Set([...voters, ...outgoing, ...learners])].sort((a, b) => a - b);
}

export function isVoter({ voters, outgoing }: Configuration, id: NodeId): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** Returns true for a joint configuration, in which both the old and the new voters must agree. */
export function isJoint({ outgoing }: Configuration): boolean {
  return outgoing.length > 0;
}

/**
 * Returns the first configuration of a change. It is joint if more than one voter is promoted or removed. The ids in
 * `add` become learners, and those in `promote` must be learners already.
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

/** Returns the configuration that follows a committed joint configuration: the same, without the outgoing voters. */
export function finalConfiguration({ voters, learners }: Configuration): Configuration {
  return { voters, outgoing: [], learners };
}

export const NODE_IDS: Shape<readonly NodeId[]> = listOf(U16, U16);

export const CONFIGURATION: Shape<Configuration> = struct({ voters: NODE_IDS, outgoing: NODE_IDS, learners: NODE_IDS });
