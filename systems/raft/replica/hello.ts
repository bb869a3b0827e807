/**
 * Defines the hello message, in which a host says which Raft group it belongs to. It is the only message that passes
 * between different groups.
 */
import { U16, U32, U48 } from "../../kit/fixed-shapes.ts";
import { type Fields, FLAG, nullable, oneOf, type Shape, struct, TEXT, UINT } from "../../kit/shape.ts";
import { GROUP_ID, type GroupId } from "../group-id.ts";
import type { NodeId } from "../message.ts";

/** What a member reports about its code and options when the leader polls it. */
export type Facts = {
  readonly canChange: boolean;
  readonly version: number;
  /** The checksum of the result of the member's `initial`, or null if its state comes from a snapshot. */
  readonly initial: number | null;
};

/** The durable Paxos state of an initial member, in the agreement on a new group's identity (founding.ts). */
export type Ballot = {
  /**
   * Where this member wants the new group's initial state to come from: `FROM_INITIAL`, or the checksum of a backup.
   * Only members with equal `origin` and `count` cooperate.
   */
  readonly origin: number;
  /** The number of initial members of the group. */
  readonly count: number;
  /** The highest ballot number that the founder has joined, or 0. It accepts no proposal with a lower number. */
  readonly promised: number;
  /** The ballot number of the last proposal that the founder has accepted, or 0. `nonce` is that proposal's value. */
  readonly accepted: number;
  readonly nonce: number;
};

export type Hello = {
  readonly kind: "hello";
  readonly name: string;
  /** The sender's member id, or 0 while it waits to be added. */
  readonly id: NodeId;
  /** The identity of the group that the sender's disk belongs to, or null if the disk has none. */
  readonly group: GroupId | null;
  /** The sender's Paxos state while it takes part in the agreement on a new group's identity, and otherwise null. */
  readonly ballot: Ballot | null;
  /** True if the sender waits to be added, and its disk belongs to no group. */
  readonly isFree: boolean;
  readonly hasLeader: boolean;
  /**
   * The status of the receiver's member id in the sender's group. "free" means that the id is reserved for the receiver
   * as an initial member, and no disk has used it yet. "used" means that a disk has used it, or may have. "none" means
   * that the sender knows no such member.
   */
  readonly place: "none" | "free" | "used";
  readonly isReply: boolean;
  /** The number of the leader's poll, which a reply repeats. It is 0 outside a poll. */
  readonly poll: number;
  /**
   * The sender's code version and options, for the leader's poll. Null until the sender's folder has the list of
   * initial members, which an upgrade of the group requires.
   */
  readonly facts: Facts | null;
};

const FACTS: Shape<Facts> = struct({ canChange: FLAG, version: U16, initial: nullable(U32) });

export const BALLOT: Shape<Ballot> = struct({ origin: U32, count: UINT, promised: UINT, accepted: UINT, nonce: U48 });

export const HELLO_FIELDS: Fields<Omit<Hello, "kind">> = {
  name: TEXT,
  id: U16,
  group: nullable(GROUP_ID),
  ballot: nullable(BALLOT),
  isFree: FLAG,
  hasLeader: FLAG,
  place: oneOf(["none", "free", "used"]),
  isReply: FLAG,
  poll: U32,
  facts: nullable(FACTS),
};
