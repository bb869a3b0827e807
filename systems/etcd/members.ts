/**
 * What the store knows of members that were added. Who belongs to the group is Raft's matter; these records make sure that
 * an id is given to one disk, ever: a second one would not know what the first has promised.
 */
import { ask, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Id, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

type MemberRecord = Message<"MemberRecord">;

export const MEMBERS = "m";

export function* findMember(id: Id): Work<MemberRecord | null> {
  const bytes = yield* ask("get", MEMBERS + id);
  return bytes === null ? null : decode("MemberRecord", bytes);
}

/** Throws EtcdError for a member that has started in another boot. An empty name or list keeps its known value. */
export function* writeMember(record: MemberRecord): Work<void> {
  const known = yield* findMember(record.ID);
  requireUnclaimed(known, record.boot);
  const { peerURLs } = record.peerURLs.length === 0 ? (known ?? record) : record;
  const { name, clientURLs } = record.name === "" ? (known ?? record) : record;
  const value = encode("MemberRecord", { ...record, peerURLs, name, clientURLs });
  yield* ask("write", [{ key: MEMBERS + record.ID, value }]);
}

export function requireUnclaimed(known: MemberRecord | null, boot: number): void {
  if (known !== null && known.boot !== 0 && known.boot !== boot) throw new EtcdError("member-exists");
}
