/**
 * All that the scheduler can do to machines and members.
 *
 * A task runs at most once, in a data directory of its own, and its number is never used again. Every call may be lost,
 * repeated or delayed, so each one is idempotent. No call rejects, and each one settles within a few seconds.
 */

/** One run of one member. */
export type Task = {
  /** 1, 2, … over the life of the supervisor. The member's name is `nameOf(task)`. */
  readonly number: number;
  readonly agent: string;
  /** The agent's session in which it may start. */
  readonly session: number;
  /** 1 for the first cluster, and one more for each reseed. */
  readonly generation: number;
};

export type Start =
  /** An empty cluster of one member. */
  | { readonly kind: "found" }
  /** A cluster of one member with the data of an ended task on the same agent, whose directory stays as it is. */
  | { readonly kind: "reseed"; readonly from: Task; readonly isLossless?: boolean }
  /** It was added as a learner. `peers` are the other members. */
  | { readonly kind: "join"; readonly peers: readonly Task[] };

/** What an agent has said at some time. */
export type AgentReport = {
  readonly agent: string;
  /** Never decreases. A new session confirms that all tasks of earlier ones have ended, or will never start. */
  readonly session: number;
  /** Numbers of the tasks that have ended for good, until they are destroyed. */
  readonly ended: readonly number[];
};

/** The last entry of a log. */
export type LogPosition = { readonly term: number; readonly index: number };

/** What an ended task has left. `position` is null if no cluster can be founded from it. */
export type Remains = { readonly position: LogPosition | null };

/** What a running member says without asking the others. */
export type MemberStatus = {
  readonly hasLeader: boolean;
  /** The ids of the voters as this member knows them; null if it cannot tell. */
  readonly voters: readonly string[] | null;
  /** The end of its log, committed or not; absent if it cannot tell. */
  readonly position?: LogPosition;
};

export type Member = { readonly id: string; readonly peerUrl: string; readonly isLearner: boolean };

/** Null always means that there was no answer. */
export type Driver = {
  /** Differs between any two tasks that are not destroyed. */
  peerUrlOf(task: Task): string;
  /** The resource manager's reports on agents that seem to be up. They may be old, repeated or missing. */
  survey(): Promise<readonly AgentReport[]>;
  /** Does nothing if the task has started before, was stopped or destroyed, or belongs to another session. */
  launch(task: Task, start: Start): Promise<void>;
  /** Fences a task and keeps its data. An answer confirms that it does not run and never will, also if it never began. */
  stop(task: Task): Promise<Remains | null>;
  /** Stops a task and deletes its data. True confirms both. */
  destroy(task: Task): Promise<boolean>;
  status(task: Task): Promise<MemberStatus | null>;
  /** The health check: the committed members, after a quorum has confirmed that `via` is current. */
  members(via: Task): Promise<readonly Member[] | null>;
  /** Changes must reach no other cluster than that of `via`. The next `members` shows their outcome. */
  addLearner(via: Task, task: Task): Promise<void>;
  promote(via: Task, id: string): Promise<void>;
  remove(via: Task, id: string): Promise<void>;
};

export function nameOf({ number }: Pick<Task, "number">): string {
  return `member-${number}`;
}

/** More than a reseed can lose: a week of 1,500 writes a second, as in etcd's guide to disaster recovery. */
const REVISIONS_PER_GENERATION = 1_000_000_000;

/**
 * What a seed adds to the revision of its source. Clients may also have seen the lost clusters between the two. A bump
 * compacts the history, so there is none unless writes may be lost.
 */
export function revisionBumpOf(seed: Task, { from, isLossless }: Extract<Start, { kind: "reseed" }>): number {
  return isLossless === true ? 0 : REVISIONS_PER_GENERATION * (seed.generation - from.generation);
}
