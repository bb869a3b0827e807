/**
 * Reads the log of a store of release 0.11.0, which kept its own table of client sessions. An entry begins with its
 * kind (1 byte) and an unused timestamp (8). A write then has its session (6), sequence number (6) and arguments.
 */
import { ByteReader } from "../kit/bytes.ts";
import type { Entry } from "../raft/message.ts";
import type { EarlierLog } from "../raft/replica/command-format.ts";
import { readWrite, writeKindOf } from "./command.ts";
import { applyWrite, type Store } from "./store.ts";

/** The kind of the entry that opens a session. The session's id is the entry's index. */
const REGISTER = 1;
/**
 * The maximum number of client sessions in release 0.11.0. Replaying its log must evict the same sessions as that
 * release did, because it ignored the later writes of an evicted session.
 */
const SESSIONS_MAX = 10_000;

export const EARLIER_LOG: EarlierLog<Store> = {
  apply: applyEntry,
  takeSessions: ({ earlierSessions }) => {
    const used = [...earlierSessions].filter(([, { sequence }]) => sequence > 0);
    earlierSessions.clear();
    return used.map(([id, { sequence, isSwapped }]) => ({ client: String(id), sequence, result: isSwapped }));
  },
};

function applyEntry(store: Store, { index, data }: Entry): void {
  const sessions = store.earlierSessions;
  const reader = new ByteReader(data);
  const code = reader.byte();
  if (code === REGISTER) {
    if (sessions.size >= SESSIONS_MAX) sessions.delete(sessions.keys().next().value!);
    sessions.set(index, { sequence: 0, isSwapped: false });
    return;
  }
  reader.u64();
  const id = reader.u48();
  const sequence = reader.u48();
  const write = readWrite(reader, writeKindOf(reader, code));
  const last = sessions.get(id);
  if (last === undefined) return;
  sessions.delete(id);
  sessions.set(id, sequence > last.sequence ? { sequence, isSwapped: applyWrite(store, write) } : last);
}
