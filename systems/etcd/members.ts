/**
 * The store's records of added members. Raft decides who belongs to the cluster. These records ensure that an id is
 * only ever given to one disk, because a second disk would lack the votes and acknowledged entries of the first.
 */
import { callEngine, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Id, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

type MemberRecord = Message<"MemberRecord">;

export const MEMBERS = "m";

export function* findMember(id: Id): Work<MemberRecord | null> {
  const bytes = yield* callEngine("get", MEMBERS + id);
  return bytes === null ? null : decode("MemberRecord", bytes);
}

/**
 * Stores a member's record. An empty name or list of peer URLs keeps the stored value. Throws EtcdError if a different
 * boot has already claimed the member.
 */
export function* writeMember(record: MemberRecord): Work<void> {
  const known = yield* findMember(record.ID);
  requireUnclaimed(known, record.boot);
  const { peerURLs } = record.peerURLs.length === 0 ? (known ?? record) : record;
  const { name, clientURLs } = record.name === "" ? (known ?? record) : record;
  const value = encode("MemberRecord", { ...record, peerURLs, name, clientURLs });
  yield* callEngine("write", [{ key: MEMBERS + record.ID, value }]);
}

export function requireUnclaimed(known: MemberRecord | null, boot: number): void {
  if (known !== null && known.boot !== 0 && known.boot !== boot) throw new EtcdError("member-exists");
}
