/**
 * Checks leadership transfers in runs without faults. Each new leader must be the member that its predecessor chose,
 * and must take over in the next term and within a time limit.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { RaftRecords, RaftStateRecord } from "../raft/record.ts";
import type { KvRecords, KvTransferRecord } from "./record.ts";

/** A pending transfer: at time `atUs`, the leader on `host` agreed to transfer its leadership to the member `to`. */
type Transfer = KvTransferRecord & { readonly host: string; readonly atUs: number };

export function handOverMonitor(withinUs: number): Monitor<KvRecords & RaftRecords> {
  const violations: Violation[] = [];
  let pending: Transfer | null = null;
  let leadingTerm = 0;
  let completed = 0;
  const follow = ({ role, term, node, host }: RaftStateRecord, nowUs: number): void => {
    if (role !== "leader" || term <= leadingTerm) return;
    const isFirst = leadingTerm === 0;
    leadingTerm = term;
    if (isFirst) return;
    const message = handOverFault(pending, { host, node, term }, nowUs, withinUs);
    if (message === null) completed += 1;
    else violations.push({ message });
    pending = null;
  };
  return {
    name: "hands-over",
    violations,
    listens: {
      "kv.transfer": (record, { host, timeUs }) => {
        pending = { host, ...record, atUs: timeUs };
      },
      "raft.state": (record, { timeUs }) => follow(record, timeUs),
    },
    finish: (timeUs) => {
      if (violations.length > 0 || pending === null || timeUs - pending.atUs <= withinUs) return;
      const message = `${pending.host} agreed to hand over to n${pending.to}, which never came to lead.`;
      violations.push({ message });
    },
    judged: () => completed,
    idle: () => (completed === 0 ? "no transfer was completed" : null),
  };
}

/** Returns a sentence that explains how a new leader violates the agreed transfer, or null if it does not. */
function handOverFault(
  transfer: Transfer | null,
  { host, node, term }: Pick<RaftStateRecord, "host" | "node" | "term">,
  nowUs: number,
  withinUs: number,
): string | null {
  if (transfer === null) return `${host} leads in term ${term}, though the leader before was not asked to hand over.`;
  if (node !== transfer.to || term !== transfer.term + 1)
    return `${transfer.host} agreed in term ${transfer.term} to hand over to n${transfer.to}; ${host} leads in term ${term}.`;
  const tookUs = nowUs - transfer.atUs;
  return tookUs > withinUs
    ? `${host} took ${tookUs / 1000} ms to lead after ${transfer.host} agreed to hand over.`
    : null;
}
