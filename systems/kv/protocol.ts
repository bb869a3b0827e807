/**
 * The messages between KV clients and servers. Their encoding, with sizes in bytes, is the CRC-32 of the rest (4), the
 * version (1), the kind (1), and the fields of that kind.
 */
import type { Address, Codec } from "../../sim/host.ts";
import { BLOB32, TEXT32, U16, U48 } from "../kit/fixed-shapes.ts";
import { sealedCodec, withVersion } from "../kit/sealed.ts";
import { choice, constant, FLAG, nullable, oneOf, type Shape, struct, UINT } from "../kit/shape.ts";
import { readWrite, sizeOfWrite, type Write, writeWrite } from "./command.ts";
import { VALUE, type Value } from "./value.ts";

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
      /** Long values are views of the received bytes, so a server must copy them before its handler returns. */
      readonly write: Write;
    };

export type KvStatus = "ok" | "not-leader" | "unknown-session" | "stale-sequence" | "retry";

/** Identifies the command that a result belongs to. */
export type KvSubject =
  | { readonly kind: "register"; readonly client: string; readonly registration: number }
  | { readonly kind: "write"; readonly session: number; readonly sequence: number }
  | { readonly kind: "get"; readonly key: string };

/**
 * Returns the identity of the command in a request from the client at `from`. The reply must carry the same identity.
 */
export function subjectOf(request: KvRequest, from: Address): KvSubject {
  switch (request.kind) {
    case "register":
      return { kind: "register", client: `${from.host}:${from.port}`, registration: request.registration };
    case "write":
      return { kind: "write", session: request.session, sequence: request.sequence };
    case "get":
      return { kind: "get", key: request.key };
  }
}

export type KvReply = {
  readonly kind: "reply";
  readonly request: number;
  readonly status: KvStatus;
  /** Identifies the command that the reply is for. */
  readonly subject: KvSubject | null;
  /**
   * For a get, the key's value, or null if the key is absent. For a register request, a number as text: the client must
   * give its writes sequence numbers above that number.
   */
  readonly value: Value | null;
  /** For a cas, true if it wrote its value. */
  readonly isSwapped: boolean;
  /** For a register request, the id of the new session. Otherwise 0. */
  readonly session: number;
  /** The position of the leader in `members`, counted from 1, or 0 if the server knows none. */
  readonly leader: number;
};

const METHODS = [
  "status",
  "health",
  "group",
  "addMember",
  "removeMember",
  "replaceMember",
  "transferLeadership",
  "backup",
] as const;

/** An operator's request to call a method of the server's Raft replica. Each request uses its own connection. */
export type AdminCall = {
  readonly kind: "admin";
  readonly method: (typeof METHODS)[number];
  /** The server to add, remove, replace or make the leader. It is "" for the other methods. */
  readonly name: string;
  readonly timeoutUs: number;
};

/**
 * A reply to an `AdminCall`. `json` is the call's outcome. A backup's data is sent before that outcome, in the `bytes`
 * of further replies whose `json` is empty.
 */
export type AdminReply = { readonly kind: "admin-reply"; readonly json: string; readonly bytes: Uint8Array };

export type KvMessage = KvRequest | KvReply | AdminCall | AdminReply;

export function isRequest(message: KvMessage): message is KvRequest {
  return message.kind === "get" || message.kind === "write" || message.kind === "register";
}

const VERSION = 1;

const SUBJECT = choice<KvSubject | null>((subject) => subject?.kind ?? "none", {
  none: constant(null),
  register: struct({ kind: constant("register"), registration: U48, client: TEXT32 }),
  write: struct({ kind: constant("write"), session: U48, sequence: U48 }),
  get: struct({ kind: constant("get"), key: TEXT32 }),
});

/**
 * Returns the shape of a write request. Each kind of write (put, delete, cas) is a separate variant in the encoding.
 */
function writeRequest(f: Write["f"]): Shape<KvMessage> {
  const write: Shape<Write> = { size: sizeOfWrite, write: writeWrite, read: (reader) => readWrite(reader, f, true) };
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
    value: nullable(VALUE),
  }),
  admin: struct<AdminCall>({ kind: constant("admin"), method: oneOf(METHODS), name: TEXT32, timeoutUs: UINT }),
  "admin-reply": struct<AdminReply>({ kind: constant("admin-reply"), json: TEXT32, bytes: BLOB32 }),
};

/**
 * The type name of each message variant. The names are built once, because the simulator requests the type of every
 * message.
 */
const TYPE_NAMES: ReadonlyMap<string, string> = new Map(Object.keys(VARIANTS).map((name) => [name, `kv-${name}`]));

function variantOf(message: KvMessage): keyof typeof VARIANTS {
  return message.kind === "write" ? message.write.f : message.kind;
}

/** The encoding of a KV message without its leading checksum, which `kvCodec` adds. */
export const KV_MESSAGE: Shape<KvMessage> = withVersion(VERSION, choice<KvMessage>(variantOf, VARIANTS));

export const kvCodec: Codec<KvMessage> = sealedCodec(KV_MESSAGE, (message) => TYPE_NAMES.get(variantOf(message))!);
