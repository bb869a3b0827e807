/** A request at a member, and what the rules for its response may consult. */
import type { RaftConfigurationRecord } from "../raft/record.ts";
import { METHOD_OF, type StoreState } from "./commands-monitor.ts";
import type { EtcdLimits, GroupView, MemberView } from "./group.ts";
import { onlyReads, type Refusal } from "./refusals.ts";
import { type Fields, partsOf } from "./requests.ts";
import type { RevisionLog } from "./revision-log.ts";

/** A request, and how it ended. */
export type Exchange = {
  readonly method: string;
  readonly request: Fields;
  /** Empty if it was refused. */
  readonly response: Fields;
  readonly refused: Refusal | null;
  /** The states in which the member may have executed it, oldest first; at least one. */
  readonly states: readonly StoreState[];
  readonly log: RevisionLog;
  readonly member: Pick<MemberView, "state">;
  readonly group: Pick<GroupView, "leaders"> & { readonly configurations: readonly RaftConfigurationRecord[] };
  readonly limits: EtcdLimits;
};

/** Whether the response or refusal is one that the request may get. */
export type Rule = (exchange: Exchange) => boolean;

const COMMANDS: readonly string[] = Object.values(METHOD_OF);

/** True for a request that becomes exactly one entry of the log. */
export function isCommand(method: string, request: Fields): boolean {
  return COMMANDS.includes(method) && !(method === "kv/txn" && onlyReads(request));
}

/** A member answers these from its own state, however old. */
export const LOCAL: readonly string[] = ["status", "hash", "hashkv", "defragment"].map((name) => `maintenance/${name}`);

/** Any member answers these after the leader has confirmed that its state is current. */
export const CONFIRMED: readonly string[] = [
  "kv/range",
  "lease/leases",
  "cluster/member/list",
  "election/leader",
  "maintenance/snapshot",
];

/** Only the leader knows the answer to these. */
export const TIMED: readonly string[] = ["lease/keepalive", "lease/timetolive"];

/** A command is at most this much longer or shorter than its request. */
export const ENVELOPE_BYTES: number = 64;

/**
 * A member raises NOSPACE exactly for a command that adds records and does not fit. `states` begin with the one that the
 * member had when the request came.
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
