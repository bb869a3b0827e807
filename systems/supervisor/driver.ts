/**
 * The interface through which the scheduler controls machines and etcd members.
 *
 * A task runs at most once, in a data directory of its own, and its number is never used again. Every call may be lost,
 * repeated or delayed, so each one is idempotent. No call rejects, and each one settles within a few seconds.
 */

/** One execution of an etcd member on an agent. A task starts at most once, and is never restarted. */
export type Task = {
  /** The task's unique number, counting from 1 over the supervisor's lifetime. The member's name is `nameOf(task)`. */
  readonly number: number;
  readonly agent: string;
  /** The only session (boot) of the agent in which this task may start. */
  readonly session: number;
  /** The cluster that the task belongs to: 1 for the first cluster, and one more for each reseed. */
  readonly generation: number;
};

export type Start =
  /** Starts a new, empty cluster of one member. */
  | { readonly kind: "found" }
  /**
   * Starts a cluster of one member from the data of `from`, an ended task on the same agent, whose files are not
   * changed.
   */
  | { readonly kind: "reseed"; readonly from: Task; readonly isLossless?: boolean }
  /** Joins a cluster to which the task has already been added as a learner. `peers` are the other members. */
  | { readonly kind: "join"; readonly peers: readonly Task[] };

/** An agent's periodic report of its session and ended tasks. It may be out of date when it arrives. */
export type AgentReport = {
  readonly agent: string;
  /**
   * The agent's session number, which never decreases. A new session confirms that all tasks of earlier sessions have
   * ended, or will never start.
   */
  readonly session: number;
  /** The numbers of the agent's tasks that have ended permanently, and have not been destroyed yet. */
  readonly ended: readonly number[];
};

/** The term and index of the last entry in a member's Raft log. */
export type LogPosition = { readonly term: number; readonly index: number };

/** The end of a stopped member's log. */
export type LogEnd = LogPosition & {
  /**
   * The position of the last entry of each earlier term in the log, starting with the term of the member's commit
   * index. Absent if the commit index is in the log's last term.
   */
  readonly earlierTerms?: readonly LogPosition[];
};

/** The data that an ended task has left: the end of its log, or null if no cluster can be started from that data. */
export type Remains = { readonly position: LogEnd | null };

/** A running member's local view of the cluster, which it reports without contacting other members. */
export type MemberStatus = {
  readonly hasLeader: boolean;
  /** The ids of the voters in this member's configuration, or null if they are not available. */
  readonly voters: readonly string[] | null;
  /** The last entry of the member's log, committed or not. Absent if it is not available. */
  readonly position?: LogPosition;
};

export type Member = { readonly id: string; readonly peerUrl: string; readonly isLearner: boolean };

/** The scheduler's commands to agents and members. A null result always means that no reply arrived. */
export type Driver = {
  /** Returns the task's Raft peer URL, which must be unique among the tasks that have not been destroyed. */
  peerUrlOf(task: Task): string;
  /** The resource manager's reports on agents that seem to be up. They may be old, repeated or missing. */
  survey(): Promise<readonly AgentReport[]>;
  /** Starts a task. Does nothing if it has started before, was stopped or destroyed, or belongs to another session. */
  launch(task: Task, start: Start): Promise<void>;
  /**
   * Stops a task and keeps its data. A non-null result confirms that it is not running and never will, even if it never
   * started.
   */
  stop(task: Task): Promise<Remains | null>;
  /** Stops a task and deletes its data. Resolves to true only if both are confirmed. */
  destroy(task: Task): Promise<boolean>;
  status(task: Task): Promise<MemberStatus | null>;
  /**
   * The health check: lists the committed members through the task `via`, after a quorum has confirmed that it is up to
   * date.
   */
  members(via: Task): Promise<readonly Member[] | null>;
  /**
   * Adds a learner. This and the other membership changes must reach only the cluster of `via`. The next call to
   * `members` shows their outcome.
   */
  addLearner(via: Task, task: Task): Promise<void>;
  promote(via: Task, id: string): Promise<void>;
  remove(via: Task, id: string): Promise<void>;
};

export function nameOf({ number }: Pick<Task, "number">): string {
  return `member-${number}`;
}

/**
 * The revision bump per reseed. It exceeds what a reseed can lose: a week of 1,500 writes a second, as in etcd's guide
 * to disaster recovery.
 */
const REVISIONS_PER_GENERATION = 1_000_000_000;

/**
 * Returns how much a reseed raises the etcd revision: one bump per generation since its source, because clients may
 * have seen revisions of the lost clusters in between. A bump compacts the history, so a lossless reseed has none.
 */
export function revisionBumpOf(seed: Task, { from, isLossless }: Extract<Start, { kind: "reseed" }>): number {
  return isLossless === true ? 0 : REVISIONS_PER_GENERATION * (seed.generation - from.generation);
}
