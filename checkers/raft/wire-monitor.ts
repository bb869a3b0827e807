/**
 * Checks the messages between the members of a Raft group. A node may receive only what a member has sent. Each message
 * must also decode to itself, which needs its own check because most runs pass datagrams by reference, without encoding
 * them.
 */
import { DecodeError } from "../../systems/kit/decode-error.ts";
import { raftCodec } from "../../systems/raft/codec.ts";
import type { Message } from "../../systems/raft/message.ts";
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { RaftMessageRecord, RaftRecords, RaftTurnRecord } from "./record.ts";
import { describe } from "./turns/turn.ts";

/**
 * Sampling rate of the codec check. The first `SAMPLE` messages of each kind are encoded, and then one in every
 * `SAMPLE`.
 */
const SAMPLE = 16;
const CLUSTER = 0x0102_0304;

export class RaftWireMonitor implements Monitor<RaftRecords> {
  readonly name = "raft.wire";
  readonly listens: Listeners<RaftRecords> = {
    "raft.turn": (record, { host }) => this.#observe(record, host),
    "raft.sent-unwatched": (record, { host }) => this.#noteSent(record, host),
  };
  readonly violations: Violation[] = [];
  /** The highest term that each member has sent in a message, by member id. */
  readonly #terms: Map<number, number> = new Map();
  readonly #counts: Map<string, number> = new Map();

  #observe({ node, input, sent }: RaftTurnRecord, host: string): void {
    if (this.violations.length > 0) return;
    // Skip repair messages, whose senders report no outgoing messages: a node under repair has not started its Raft
    // core, and the peer that sends the chunks bypasses its core.
    const isHeard = "from" in input && input.to === node && !input.kind.startsWith("repair-");
    if (isHeard && input.term > (this.#terms.get(input.from) ?? -1))
      this.violations.push({ host, message: `${host} heard ${describe(input)}, which no member had sent.` });
    this.#noteSent({ node, sent }, host);
  }

  #noteSent({ node, sent }: RaftRecords["raft.sent-unwatched"], host: string): void {
    for (const message of sent) {
      this.#terms.set(node, Math.max(message.term, this.#terms.get(node) ?? 0));
      const count = this.#counts.get(message.kind) ?? 0;
      this.#counts.set(message.kind, count + 1);
      const flaw = count < SAMPLE || count % SAMPLE === 0 ? flawOfEncoding(message) : null;
      if (flaw !== null)
        this.violations.push({ ...flaw, host, message: `${host} sent ${describe(message)}, which ${flaw.message}` });
    }
  }
}

function flawOfEncoding(message: RaftMessageRecord): Violation | null {
  const envelope = { cluster: CLUSTER, message: message as Message }; // The record is the original message object.
  const bytes = raftCodec.encode(envelope);
  const size = raftCodec.sizeOf?.(envelope);
  if (size !== bytes.length) return { message: `has ${bytes.length} bytes, not the announced ${size}.` };
  try {
    const actual = raftCodec.decode(bytes);
    if (isEqual(actual, envelope)) return null;
    return {
      message: "decodes to another message.",
      differences: [{ about: message.kind, actual, expected: envelope }],
    };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return { message: `cannot be decoded: ${error.message}` };
  }
}

function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (a instanceof Uint8Array && b instanceof Uint8Array) return a.length === b.length && a.every((x, i) => x === b[i]);
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  const fields = Object.entries(a);
  return (
    fields.length === Object.keys(b).length && fields.every(([name, value]) => isEqual(value, Reflect.get(b, name)))
  );
}
