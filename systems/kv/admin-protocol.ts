/** The messages with which an operator reads and changes the members of the group. They use the codec of protocol.ts. */
import { U16, U48 } from "../kit/fixed-shapes.ts";
import { constant, converted, FLAG, oneOf, type Shape, struct } from "../kit/shape.ts";
import type { ChangeRefusal, MembershipChange } from "../raft/changes.ts";
import { CONFIGURATION, type Configuration, NODE_IDS } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";

/** An operator's request. `request` is a number that is unique to each attempt, and that the reply echoes. */
export type KvAdminRequest =
  | { readonly kind: "group"; readonly request: number }
  | { readonly kind: "change"; readonly request: number; readonly change: Required<MembershipChange> };

export type KvAdminReply =
  | {
      readonly kind: "group-reply";
      readonly request: number;
      /** The id of the member that replies. */
      readonly member: NodeId;
      readonly isLeader: boolean;
      readonly term: number;
      /** The latest configuration in this member's log. */
      readonly configuration: Configuration;
    }
  /** The reply to a request for a membership change. `refusal` is null if the change has begun. */
  | { readonly kind: "change-reply"; readonly request: number; readonly refusal: ChangeRefusal | null };

export type KvAdminMessage = KvAdminRequest | KvAdminReply;

const CHANGE = struct({ promote: NODE_IDS, remove: NODE_IDS, add: NODE_IDS });

const REFUSAL = converted(
  oneOf([
    "none",
    "not-leader",
    "under-way",
    "young-term",
    "no-such-member",
    "member-already",
    "learner-lags",
    "no-quorum",
  ]),
  (refusal: ChangeRefusal | null) => refusal ?? "none",
  (name) => (name === "none" ? null : name),
);

export const ADMIN_VARIANTS: Record<KvAdminMessage["kind"], Shape<KvAdminMessage>> = {
  group: struct({ kind: constant("group"), request: U48 }),
  "group-reply": struct({
    kind: constant("group-reply"),
    request: U48,
    member: U16,
    isLeader: FLAG,
    term: U48,
    configuration: CONFIGURATION,
  }),
  change: struct({ kind: constant("change"), request: U48, change: CHANGE }),
  "change-reply": struct({ kind: constant("change-reply"), request: U48, refusal: REFUSAL }),
};

export function isAdminMessage(message: { readonly kind: string }): message is KvAdminMessage {
  return Object.hasOwn(ADMIN_VARIANTS, message.kind);
}
