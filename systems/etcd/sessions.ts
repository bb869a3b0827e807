/**
 * Optional client sessions, which make commands take effect exactly once (Ongaro's Raft thesis, section 6.3). etcd has
 * no equivalent.
 *
 * A session is a lease. While it lives, the store keeps the response to the session's last command, and returns it
 * again for a retry. Refusals are not kept, so a refusal of a retry says nothing about the earlier attempts.
 */
import type { Bytes } from "./bytes.ts";
import { callEngine, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Lessor } from "./lessor.ts";
import type { Id, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

export type Session = Message<"Session">;

/** Maximum size of a response that a session keeps. A larger one could not be sent or stored on disk. */
const ANSWER_BYTES_MAX = 16_000_000;

export function sessionKey(lease: Id): Bytes {
  return `s${lease}`;
}

/**
 * Returns the stored response if the command is a retry, or null if it is new. Throws EtcdError if the session has
 * ended or no longer has the response.
 */
export function* recall({ lease, sequence }: Session, kind: string, lessor: Lessor): Work<Bytes | null> {
  if (lessor.find(lease) === null) throw new EtcdError("no-session");
  const bytes = yield* callEngine("get", sessionKey(lease));
  if (bytes === null) return null;
  const last = decode("SessionRecord", bytes);
  if (sequence > last.sequence) return null;
  if (sequence < last.sequence || kind !== last.kind) throw new EtcdError("no-session");
  return last.answer;
}

export function* remember({ lease, sequence }: Session, kind: string, lessor: Lessor, answer: Bytes): Work<void> {
  // Store nothing if the command revoked its own session's lease.
  if (lessor.find(lease) === null) return;
  // Replace an oversized response with a record whose empty `kind` matches no command, so that a retry is refused.
  const kept = answer.length > ANSWER_BYTES_MAX ? { answer: "", kind: "" } : { answer, kind };
  const value = encode("SessionRecord", { sequence, ...kept });
  yield* callEngine("write", [{ key: sessionKey(lease), value }]);
}
