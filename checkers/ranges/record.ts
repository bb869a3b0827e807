/**
 * Types of the observations that the nodes of `seedbed/ranges` publish. Keys are byte strings that include the
 * service's prefix byte. An `end` of null means no upper bound. Timestamps are microseconds on hybrid logical clocks.
 */

export type SpanRecord = { readonly start: string; readonly end: string | null };

/**
 * A member of a range's Raft group. `id` is its id in that group. `store` identifies the node's disk, and changes when
 * the disk is wiped.
 */
export type MemberRecord = { readonly id: number; readonly node: string; readonly store: number };

export type DescriptorRecord = SpanRecord & {
  readonly id: number;
  /**
   * Increases with each split, merge and thaw (aborted merge) of the range. It also increases whenever a key passes to
   * another range.
   */
  readonly generation: number;
  /** Version of the descriptor. It increases whenever `generation` does, and also when the members change. */
  readonly revision: number;
  readonly members: readonly MemberRecord[];
};

/**
 * The lease of a range. `member` is the holder's id, or 0 if there is no holder: in a new range, and after a release.
 */
export type LeaseRecord = {
  readonly sequence: number;
  readonly member: number;
  readonly start: number;
  readonly expiration: number;
};

export type RangeStep =
  /**
   * A lease change. An acquired lease starts after the previous lease's expiration. `release` ends the lease early, and
   * leaves a lease without a holder whose `start` is the time of the release.
   */
  | { readonly kind: "acquire" | "extend" | "release" }
  /** The range has split off its upper keys as the new range `right`, which inherits its timestamp floor. */
  | { readonly kind: "split"; readonly right: DescriptorRecord }
  /**
   * After a split, the Raft group of the new range `right` has responded, so the parent range drops its copy of that
   * group's initial state.
   */
  | { readonly kind: "founded"; readonly right: number }
  /**
   * The range is frozen for a merge, and serves no requests unless it thaws. Only the range `left`, at
   * `leftGeneration`, may take over its keys.
   */
  | { readonly kind: "freeze"; readonly left: number; readonly leftGeneration: number }
  /**
   * The range has taken over the keys of its frozen neighbour `right`. That ends `right`, whose own log records no step
   * for the merge.
   */
  | { readonly kind: "merge"; readonly right: DescriptorRecord }
  /**
   * The merge is aborted and the range unfrozen, because its left neighbour moved to a later generation without
   * merging.
   */
  | { readonly kind: "thaw" }
  /**
   * A membership change starts or ends. `add` and `remove` are member ids, or 0 for none. A second `begin-change`
   * before the end abandons the member that the first was adding.
   */
  | { readonly kind: "begin-change" | "end-change"; readonly add: number; readonly remove: number };

/**
 * The observation "ranges.step": a replica has applied a command that changes the range's bounds, lease or members.
 * Every replica reports the step, and again after a restart, with the same `descriptor.id` and `index`. `descriptor`,
 * `lease` and `floor` are the state after the step.
 */
export type RangeStepRecord = RangeStep & {
  readonly host: string;
  readonly index: number;
  readonly descriptor: DescriptorRecord;
  readonly lease: LeaseRecord;
  readonly floor: number;
};

/** Identifies the lease period in which a request was served. `lease` is the lease's sequence number. */
type Served = { readonly host: string; readonly range: number; readonly generation: number; readonly lease: number };

/** The observation "ranges.tenure": a leaseholder starts (`isOpen`) or stops serving its range. */
export type RangeLeasePeriodRecord = Served & SpanRecord & { readonly isOpen: boolean; readonly floor: number };

/** The observation "ranges.read": a leaseholder has served a read, from its state after the log entry `index`. */
export type RangeReadRecord = Served & {
  readonly index: number;
  readonly spans: readonly SpanRecord[];
  readonly timestamp: number;
};

/**
 * The observation "ranges.write": a replica has applied a service's command. Every replica reports the write, and again
 * after a restart.
 */
export type RangeWriteRecord = Served & {
  readonly index: number;
  /** The keys of the rows that the command wrote or deleted. */
  readonly keys: readonly string[];
  readonly timestamp: number;
  /** The id of the request if the command must be applied at most once, otherwise null. */
  readonly request: string | null;
};

/**
 * The observation "ranges.replica": a node has created, lost or destroyed a replica.
 *
 * - `founded`: the replica was created from its range's initial state, at the cluster's first boot or after a split.
 * - `invited`: the replica was created empty, at another member's request.
 * - `damaged`: the replica's files cannot be trusted, so it stays out of its Raft group.
 * - `removed`, `retired`: the replica was destroyed, because it is no longer a member, or because its range was merged.
 */
export type RangeReplicaRecord = {
  readonly kind: "founded" | "invited" | "damaged" | "removed" | "retired";
  readonly host: string;
  readonly store: number;
  readonly member: number;
  /** The latest descriptor of the range that the replica knows. */
  readonly descriptor: DescriptorRecord;
};

/**
 * The observation "ranges.state": a replica has applied a command or restored a snapshot. `checksum` reads the live
 * state, so call it synchronously or not at all.
 */
export type RangeStateRecord = {
  readonly host: string;
  readonly range: number;
  /** Raft log index of the last command that the state includes. */
  readonly index: number;
  /** Returns a checksum of the whole replicated state. Each call encodes that state again. */
  checksum(): number;
  /** The replica's state itself, not a copy: later commands mutate it. */
  readonly state?: object;
};

/** The status of one replica, as reported by the node that hosts it. */
export type ReplicaView = {
  readonly range: number;
  readonly member: number;
  /** The label of the nested host in which the replica runs. `folder` is the replica's directory on the node's disk. */
  readonly label: string;
  readonly folder: string;
  /** The replicated state. Null if the replica is waiting for its first snapshot, or is damaged. */
  readonly state: {
    readonly descriptor: DescriptorRecord;
    readonly lease: LeaseRecord;
    /** The split, merge or membership change that is in progress, or null. */
    readonly underWay: "split" | "merge" | "change" | null;
    readonly index: number;
    /** Total size of the range's rows, in bytes. */
    readonly bytes: number;
    checksum(): number;
    /** Returns the range's [key, row] pairs in key order. Keys include the service's prefix byte. */
    rows(): readonly (readonly [string, unknown])[];
  } | null;
  readonly isLeader: boolean;
  readonly isServing: boolean;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
};

/**
 * The observation "ranges.node": a node has booted. `inspect` lists its replicas without side effects, and is valid
 * until that boot ends.
 */
export type RangeNodeRecord = {
  readonly host: string;
  readonly store: number;
  inspect(): readonly ReplicaView[];
};
