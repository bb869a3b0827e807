/**
 * The messages between KV clients and servers. Their encoding, with sizes in bytes, is the CRC-32 of the rest (4), the
 * version (1), the kind (1), the request number (6), and the fields of that kind.
 *
 * A reply identifies both the attempt, by its request number, and the command whose result it carries, by its
 * `subject`. The server takes the subject from the executed command and not from the request, so a client detects a
 * misrouted result.
 */
import type { Address, Codec } from "../../sim/host.ts";
import { TEXT32, U16, U48 } from "../kit/fixed-shapes.ts";
import { sealedCodec, withVersion } from "../kit/sealed.ts";
import { choice, constant, FLAG, nullable, oneOf, type Shape, struct } from "../kit/shape.ts";
import { ADMIN_VARIANTS, type KvAdminMessage } from "./admin-protocol.ts";
import { readWrite, sizeOfWrite, type Write, writeWrite } from "./command.ts";

/**
 * A client's request. `request` is a number that is unique to each attempt, so that a reply matches exactly one
 * attempt.
 */
export type KvRequest =
  /** Opens a session. `registration` is the same in all attempts to open that session. */
  | { readonly kind: "register"; readonly request: number; readonly registration: number }
  | { readonly kind: "get"; readonly request: number; readonly key: string; readonly isStaleOk: boolean }
  | {
      readonly kind: "write";
      readonly request: number;
      readonly session: number;
      readonly sequence: number;
      readonly write: Write;
    }
  /**
   * Asks the leader to transfer its leadership to the member `to`. The reply "ok" means that the transfer has begun.
   */
  | { readonly kind: "transfer"; readonly request: number; readonly to: number };

export type KvStatus = "ok" | "not-leader" | "unknown-session" | "stale-sequence" | "retry";

/** Identifies the command that a result belongs to. */
export type KvSubject =
  | { readonly kind: "register"; readonly client: string; readonly registration: number }
  | { readonly kind: "write"; readonly session: number; readonly sequence: number }
  | { readonly kind: "get"; readonly key: string }
  | { readonly kind: "transfer"; readonly to: number };

/** Returns a string that identifies a command. Two subjects have the same key only if they are equal. */
export function subjectKey(subject: KvSubject): string {
  switch (subject.kind) {
    case "register":
      return `register ${subject.client} ${subject.registration}`;
    case "write":
      return `write ${subject.session} ${subject.sequence}`;
    case "get":
      return `get ${subject.key}`;
    case "transfer":
      return `transfer ${subject.to}`;
  }
}

/**
 * Returns the identity of the command in a request from the client at `from`. The reply must carry the same identity.
 */
export function subjectOf(request: KvRequest, from: Address): KvSubject {
  switch (request.kind) {
    case "register":
      return { kind: "register", client: clientName(from), registration: request.registration };
    case "write":
      return { kind: "write", session: request.session, sequence: request.sequence };
    case "get":
      return { kind: "get", key: request.key };
    case "transfer":
      return { kind: "transfer", to: request.to };
  }
}

export function clientName({ host, port }: Address): string {
  return `${host}:${port}`;
}

export type KvReply = {
  readonly kind: "reply";
  readonly request: number;
  readonly status: KvStatus;
  /**
   * Identifies the command that was executed. It may be null if the status is "not-leader" or "retry", because nothing
   * was executed.
   */
  readonly subject: KvSubject | null;
  /** The result of a get. It is null for an absent key, and for other requests. */
  readonly value: string | null;
  /** For a cas, true if it wrote its value. */
  readonly isSwapped: boolean;
  /** For a register request, the id of the new session. Otherwise 0. */
  readonly session: number;
  /** The id of the leader as far as the server knows, or 0 if it knows none. */
  readonly leader: number;
};

export type KvMessage = KvRequest | KvReply | KvAdminMessage;

const VERSION = 1;

const SUBJECT = choice<KvSubject | null>((subject) => subject?.kind ?? "none", {
  none: constant(null),
  register: struct({ kind: constant("register"), registration: U48, client: TEXT32 }),
  write: struct({ kind: constant("write"), session: U48, sequence: U48 }),
  get: struct({ kind: constant("get"), key: TEXT32 }),
  transfer: struct({ kind: constant("transfer"), to: U16 }),
});

/**
 * Returns the shape of a write request. Each kind of write (put, delete, cas) is a separate variant in the encoding.
 */
function writeRequest(f: Write["f"]): Shape<KvMessage> {
  const write: Shape<Write> = { size: sizeOfWrite, write: writeWrite, read: (reader) => readWrite(reader, f) };
  return struct({ kind: constant("write"), request: U48, session: U48, sequence: U48, write });
}

const VARIANTS = {
  register: struct({ kind: constant("register"), request: U48, registration: U48 }),
  get: struct({ kind: constant("get"), request: U48, isStaleOk: FLAG, key: TEXT32 }),
  put: writeRequest("put"),
  delete: writeRequest("delete"),
  cas: writeRequest("cas"),
  reply: struct<KvReply>({
    kind: constant("reply"),
    request: U48,
    status: oneOf(["ok", "not-leader", "unknown-session", "stale-sequence", "retry"]),
    isSwapped: FLAG,
    session: U48,
    leader: U16,
    subject: SUBJECT,
    value: nullable(TEXT32),
  }),
  transfer: struct({ kind: constant("transfer"), request: U48, to: U16 }),
  ...ADMIN_VARIANTS,
};

/**
 * The type name of each message variant. The names are built once, because the simulator requests the type of every
 * message.
 */
const TYPE_NAMES: ReadonlyMap<string, string> = new Map(Object.keys(VARIANTS).map((name) => [name, `kv-${name}`]));

function variantOf(message: KvMessage): keyof typeof VARIANTS {
  return message.kind === "write" ? message.write.f : message.kind;
}

export const kvCodec: Codec<KvMessage> = sealedCodec(
  withVersion(VERSION, choice<KvMessage>(variantOf, VARIANTS)),
  (message) => TYPE_NAMES.get(variantOf(message))!,
);
