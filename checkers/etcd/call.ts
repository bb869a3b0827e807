/** Describes a request to an etcd member for the rules that check its response, and classifies etcd's methods. */
import type { RaftConfigurationRecord } from "../raft/record.ts";
import { METHOD_OF, type StoreState } from "./commands-monitor.ts";
import type { EtcdLimits, GroupView, MemberView } from "./group.ts";
import { onlyReads, type Refusal } from "./refusals.ts";
import { type Fields, partsOf } from "./requests.ts";
import type { RevisionLog } from "./revision-log.ts";

/** A request, its response or refusal, and the context that a rule needs to check them. */
export type Exchange = {
  readonly method: string;
  readonly request: Fields;
  /** The response, which is empty if the request was refused. */
  readonly response: Fields;
  readonly refused: Refusal | null;
  /** The store states in which the member may have executed the request, oldest first. Never empty. */
  readonly states: readonly StoreState[];
  readonly log: RevisionLog;
  readonly member: Pick<MemberView, "state">;
  readonly group: Pick<GroupView, "leaders"> & { readonly configurations: readonly RaftConfigurationRecord[] };
  readonly limits: EtcdLimits;
};

/** Returns true if the response or refusal is valid for the request. */
export type Rule = (exchange: Exchange) => boolean;

const COMMANDS: readonly string[] = Object.values(METHOD_OF);

/** True if the request becomes exactly one entry of the Raft log. */
export function isCommand(method: string, request: Fields): boolean {
  return COMMANDS.includes(method) && !(method === "kv/txn" && onlyReads(request));
}

/** The methods that a member serves from its local state, however stale that is. */
export const LOCAL: readonly string[] = ["status", "hash", "hashkv", "defragment"].map((name) => `maintenance/${name}`);

/** The read methods that any member serves once the leader has confirmed that the member's state is current. */
export const CONFIRMED: readonly string[] = [
  "kv/range",
  "lease/leases",
  "cluster/member/list",
  "election/leader",
  "maintenance/snapshot",
];

/** The methods that depend on lease timers, which only the leader keeps. */
export const TIMED: readonly string[] = ["lease/keepalive", "lease/timetolive"];

/** Maximum difference in size between an encoded request and the log command that is made from it. */
export const ENVELOPE_BYTES: number = 64;

/**
 * True if the outcome respects the storage quota: a member refuses with NOSPACE exactly those commands that add records
 * and do not fit. `states` starts with the member's state when the request arrived.
 */
export function keepsQuota(
  { method, request, bytes }: Pick<Exchange, "method" | "request"> & { readonly bytes: number },
  refused: Refusal | null,
  states: readonly StoreState[],
  quotaBytes: number,
): boolean {
  const adds = method === "kv/put" || method === "lease/grant" || partsOf("request_put", request).length > 0;
  if (refused === null) return !adds || states.some(({ size }) => (size ?? 0) + bytes - ENVELOPE_BYTES <= quotaBytes);
  if (refused !== "no-space") return true;
  const isFull = ({ size }: StoreState): boolean => (size ?? quotaBytes) + bytes + ENVELOPE_BYTES > quotaBytes;
  return adds && states.some((state) => state.entry?.refused === refused || isFull(state));
}

export function isOfGroup(method: string): boolean {
  return /^cluster.member.(add|remove|promote)$|transfer-leadership$/.test(method);
}
