/** `seedbed/membership`: cluster membership, multicast and a replicated map. See docs/libraries/membership.md. */
export { onSinglePort, type SinglePortOptions } from "../kit/single-port.ts";
export type {
  GlobalMembership,
  KvContext,
  KvNotice,
  KvReading,
  KvResult,
  KvUpdate,
  KvValue,
  Member,
  MemberRecord,
  Membership,
  MembershipKv,
  Multicast,
  MulticastMessage,
  ReachChange,
  Routes,
  Tags,
} from "./membership.ts";
export { startMembership } from "./node.ts";
export { type MembershipOptions, type MembershipOverrides, membershipOptions } from "./options.ts";
export { productionOptions } from "./production.ts";
