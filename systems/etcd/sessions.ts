/**
 * Exactly once, for clients that want it (thesis, section 6.3); etcd has nothing like it.
 *
 * A session is a lease. The store keeps the answer to its last command for as long as the lease lives, and gives it again
 * when the command comes again. Refusals are not kept: a client that has repeated a command learns nothing from one.
 */
import type { Bytes } from "./bytes.ts";
import { ask, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import type { Lessor } from "./lessor.ts";
import type { Id, Message } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

export type Session = Message<"Session">;

/** A longer answer could not be sent, or stored on disk. */
const ANSWER_BYTES_MAX = 16_000_000;

export function sessionKey(lease: Id): Bytes {
  return `s${lease}`;
}

/** The answer that the command has had; null when it is new. Throws EtcdError when nobody can tell any more. */
export function* recall({ lease, sequence }: Session, kind: string, lessor: Lessor): Work<Bytes | null> {
  if (lessor.find(lease) === null) throw new EtcdError("no-session");
  const bytes = yield* ask("get", sessionKey(lease));
  if (bytes === null) return null;
  const last = decode("SessionRecord", bytes);
  if (sequence > last.sequence) return null;
  if (sequence < last.sequence || kind !== last.kind) throw new EtcdError("no-session");
  return last.answer;
}

export function* remember({ lease, sequence }: Session, kind: string, lessor: Lessor, answer: Bytes): Work<void> {
  // The command may have ended its own session.
  if (lessor.find(lease) === null) return;
  // No command is of the empty kind, so a repetition is refused.
  const kept = answer.length > ANSWER_BYTES_MAX ? { answer: "", kind: "" } : { answer, kind };
  const value = encode("SessionRecord", { sequence, ...kept });
  yield* ask("write", [{ key: sessionKey(lease), value }]);
}
