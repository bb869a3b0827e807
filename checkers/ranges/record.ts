/**
 * What the nodes of `seedbed/ranges` observe. Keys are whole keys, as byte strings; an `end` of null is no bound.
 * Timestamps are microseconds on hybrid clocks.
 */

export type SpanRecord = { readonly start: string; readonly end: string | null };

/** `id` is the member's id in the range's Raft group. `store` names the node's disk: a wiped node has another. */
export type MemberRecord = { readonly id: number; readonly node: string; readonly store: number };

export type DescriptorRecord = SpanRecord & {
  readonly id: number;
  /** Grows with each split, merge and thaw. For any one key it also grows from one owner to the next. */
  readonly generation: number;
  /** Like `generation`, but also grows when the members change. */
  readonly revision: number;
  readonly members: readonly MemberRecord[];
};

/** `member` is 0 while nobody holds it: in a new range, and after a release. */
export type LeaseRecord = {
  readonly sequence: number;
  readonly member: number;
  readonly start: number;
  readonly expiration: number;
};

export type RangeStep =
  /** `acquire` starts after the last expiration. `release` ends the last lease at the `start` of the empty one. */
  | { readonly kind: "acquire" | "extend" | "release" }
  /** The range has given its upper keys to `right`, whose floor is the same as its own. */
  | { readonly kind: "split"; readonly right: DescriptorRecord }
  /** The group of `right` has answered, so this range drops its copy of that group's first state. */
  | { readonly kind: "founded"; readonly right: number }
  /** The range serves nothing until it thaws. Only `left`, at `leftGeneration`, may take its keys. */
  | { readonly kind: "freeze"; readonly left: number; readonly leftGeneration: number }
  /** The range has taken the keys of the frozen `right`, which ends here: its log has no step for that. */
  | { readonly kind: "merge"; readonly right: DescriptorRecord }
  /** The left neighbour has left that generation without merging. */
  | { readonly kind: "thaw" }
  /** Member ids, or 0. A second `begin-change` before the end gives up the member that the first one added. */
  | { readonly kind: "begin-change" | "end-change"; readonly add: number; readonly remove: number };

/**
 * "ranges.step": a replica has applied a command that changes the range itself. Every replica reports it, and again
 * after a restart, with the same `descriptor.id` and `index`. The other fields are the state after the step.
 */
export type RangeStepRecord = RangeStep & {
  readonly host: string;
  readonly index: number;
  readonly descriptor: DescriptorRecord;
  readonly lease: LeaseRecord;
  readonly floor: number;
};

/** The tenure in which something was served. `lease` is its sequence. */
type Served = { readonly host: string; readonly range: number; readonly generation: number; readonly lease: number };

/** "ranges.tenure": a leaseholder starts or stops serving. */
export type RangeTenureRecord = Served & SpanRecord & { readonly isOpen: boolean; readonly floor: number };

/** "ranges.read": a leaseholder has served a read, from its state after the entry `index`. */
export type RangeReadRecord = Served & {
  readonly index: number;
  readonly spans: readonly SpanRecord[];
  readonly timestamp: number;
};

/** "ranges.write": a replica has applied a service's command. It is reported as often as a step is. */
export type RangeWriteRecord = Served & {
  readonly index: number;
  /** The rows that it put or deleted. */
  readonly keys: readonly string[];
  readonly timestamp: number;
  /** The id of the request, if the command must be applied only once. */
  readonly request: string | null;
};

/**
 * "ranges.replica": a node's durable record of one replica has changed.
 *
 * - `founded`: it was created with its group's first state, at the cluster's first boot or after a split.
 * - `invited`: it was created empty, at a leader's request.
 * - `damaged`: its files cannot be trusted, so it stays out of its group.
 * - `removed`, `retired`: it was destroyed, because it is no member any more, or because its range was merged.
 */
export type RangeReplicaRecord = {
  readonly kind: "founded" | "invited" | "damaged" | "removed" | "retired";
  readonly host: string;
  readonly store: number;
  readonly member: number;
  /** The latest that the replica knows. */
  readonly descriptor: DescriptorRecord;
};

/** "ranges.state": a replica has applied any command, or restored a snapshot. Call `checksum` at once or not at all. */
export type RangeStateRecord = {
  readonly host: string;
  readonly range: number;
  /** Of the last command that the state includes. */
  readonly index: number;
  /** Of the whole replicated state. Each call encodes that state. */
  checksum(): number;
  /** The live state, which later commands change. */
  readonly state?: object;
};

/** A replica as its node sees it. */
export type ReplicaView = {
  readonly range: number;
  readonly member: number;
  /** The label of its nested host, and its folder on the node's disk. */
  readonly label: string;
  readonly folder: string;
  /** Null while it has no state: it waits for its first snapshot, or is damaged. */
  readonly state: {
    readonly descriptor: DescriptorRecord;
    readonly lease: LeaseRecord;
    /** What the range has begun and not finished. */
    readonly underWay: "split" | "merge" | "change" | null;
    readonly index: number;
    /** The size of its rows. */
    readonly bytes: number;
    checksum(): number;
    /** Whole keys in order, each with its service's row. */
    rows(): readonly (readonly [string, unknown])[];
  } | null;
  readonly isLeader: boolean;
  readonly isServing: boolean;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
};

/** "ranges.node": a node has booted. `inspect` changes nothing, and is valid until that boot ends. */
export type RangeNodeRecord = {
  readonly host: string;
  readonly store: number;
  inspect(): readonly ReplicaView[];
};
