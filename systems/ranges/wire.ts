/**
 * The network messages of the range store. Each packet holds a CRC-32, the format version, a hash of the cluster's
 * name, and the message.
 */
import type { Address, Codec, Host } from "../../sim/host.ts";
import { arrayOfBytes, type Bytes, bytesOfText } from "../kit/byte-string.ts";
import { CHECKSUM_BYTES, crc32 } from "../kit/checksum.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { openLarge } from "../kit/large-datagrams.ts";
import { seal, unseal } from "../kit/sealed.ts";
import { BLOB, bytesUpTo, nullable, oneOf, type Shape, struct, TEXT, UINT, union } from "../kit/shape.ts";
import { readAddress } from "../kit/single-port.ts";
import { sizeOfUint } from "../kit/sizes.ts";
import { raftCodec } from "../raft/codec.ts";
import type { Envelope } from "../raft/message.ts";
import { DESCRIPTOR, type Descriptor, NODE_NAME } from "./descriptor.ts";
import { WHOLE_KEY } from "./keys.ts";
import { PORT_DEFAULT, type RouterOptions } from "./options.ts";
import type { Body } from "./body.ts";
import { versioned } from "./version.ts";

/** The fields that match a reply to its request: the request's id, and the node name to which the client sent it. */
type Exchange = { readonly id: string; readonly to: string };

export type RequestMessage<Content extends Body = Uint8Array> = Exchange & {
  readonly kind: "request";
  readonly service: number;
  readonly key: Bytes;
  readonly issued: Timestamp;
  readonly offsetUsMax: number;
  /**
   * The range id in the descriptor by which the client routed the request. This and `revision` are 0 if it had no
   * descriptor.
   */
  readonly range: number;
  readonly revision: number;
  readonly body: Content;
};

export type Answer<Content extends Body = Uint8Array> =
  /**
   * A successful response. `descriptor` is the range's current descriptor, or null if the client already routed by that
   * version.
   */
  | {
      readonly kind: "response";
      readonly now: Timestamp;
      readonly descriptor: Descriptor | null;
      readonly body: Content;
    }
  /**
   * The node cannot serve the request now. It includes the descriptor and the leader of the key's range, if it knows
   * them.
   */
  | { readonly kind: "redirect"; readonly descriptor: Descriptor | null; readonly leader: string | null }
  | { readonly kind: "refusal"; readonly code: "invalid" | "ambiguous"; readonly reason: string };

export type Reply<Content extends Body = Uint8Array> = Exchange & Answer<Content>;

/**
 * Builds the reply to a request. The fields are listed explicitly, because an object spread is slow and gives each
 * reply a new V8 hidden class.
 */
export function replyTo<Content extends Body>({ id, to }: Exchange, answer: Answer<Content>): Reply<Content> {
  if (answer.kind === "response")
    return { kind: "response", id, to, now: answer.now, descriptor: answer.descriptor, body: answer.body };
  if (answer.kind === "redirect")
    return { kind: "redirect", id, to, descriptor: answer.descriptor, leader: answer.leader };
  return { kind: "refusal", id, to, code: answer.code, reason: answer.reason };
}

/** Sends a reply to the sender of a request. */
export type Respond = (reply: Reply<Body>) => void;

export type WireMessage =
  /** A Raft message. The envelope's `cluster` field holds the range id. */
  | { readonly kind: "raft"; readonly envelope: Envelope }
  | RequestMessage
  | Reply
  /** An invitation: requests that the node of an unresponsive member create that member's replica. */
  | { readonly kind: "invite"; readonly descriptor: Descriptor; readonly member: number }
  /** The reply to an invitation if the member's replica was lost, and so can never run again. */
  | { readonly kind: "gone"; readonly range: number; readonly member: number }
  | { readonly kind: "dismiss"; readonly range: number; readonly member: number; readonly fate: "removed" | "retired" };

const ENVELOPE: Shape<Envelope> = {
  size: (envelope) => {
    const size = raftCodec.sizeOf!(envelope);
    return sizeOfUint(size) + size;
  },
  write: (writer, envelope) => writer.blob(raftCodec.encode(envelope)),
  read: (reader) => raftCodec.decode(reader.blob("a Raft message")),
};

const EXCHANGE = { id: bytesUpTo(32), to: NODE_NAME };

type Packet = { readonly cluster: number; readonly message: WireMessage };

const PACKET: Shape<Packet> = versioned(
  struct<Packet>({
    cluster: UINT,
    message: union<WireMessage>({
      raft: { envelope: ENVELOPE },
      request: {
        ...EXCHANGE,
        service: UINT,
        key: WHOLE_KEY,
        issued: UINT,
        offsetUsMax: UINT,
        range: UINT,
        revision: UINT,
        body: BLOB,
      },
      response: { ...EXCHANGE, now: UINT, descriptor: nullable(DESCRIPTOR), body: BLOB },
      redirect: { ...EXCHANGE, descriptor: nullable(DESCRIPTOR), leader: nullable(NODE_NAME) },
      refusal: { ...EXCHANGE, code: oneOf(["invalid", "ambiguous"]), reason: TEXT },
      invite: { descriptor: DESCRIPTOR, member: UINT },
      gone: { range: UINT, member: UINT },
      dismiss: { range: UINT, member: UINT, fate: oneOf(["removed", "retired"]) },
    }),
  }),
);

export const PACKET_CODEC: Codec<Packet> = {
  typeOf: ({ message }) => (message.kind === "raft" ? message.envelope.message.kind : message.kind),
  // Fast path for Raft messages, which are the most common: it computes the same size directly. The version and the
  // kind take one byte each.
  sizeOf: (packet) =>
    packet.message.kind === "raft"
      ? CHECKSUM_BYTES + 2 + sizeOfUint(packet.cluster) + ENVELOPE.size(packet.message.envelope)
      : CHECKSUM_BYTES + PACKET.size(packet),
  encode: (packet) => seal(PACKET, packet),
  decode: (bytes) => unseal(PACKET, bytes),
};

export type Wire = {
  /** Sends to an address, or to a node by its name. */
  send(to: Address | string, message: WireMessage): void;
  close(): void;
};

/** A transport that drops all messages, for a node without peers or remote clients. */
export const NO_WIRE: Wire = { send: () => undefined, close: () => undefined };

export function addressOf(node: string, { port = PORT_DEFAULT }: Pick<RouterOptions, "port">): Address {
  return (node.includes(":") ? readAddress(node) : null) ?? { host: node, port };
}

/** Opens the socket of a node or router. Throws NetError if the port is in use. */
export function openWire(
  host: Host,
  port: number,
  options: RouterOptions,
  onMessage: (message: WireMessage, from: Address) => void,
): Wire {
  const cluster = crc32(arrayOfBytes(bytesOfText(options.cluster ?? "ranges")));
  const socket = openLarge<Packet>(host, {
    port,
    codec: PACKET_CODEC,
    onMessage: (packet, from) => {
      if (packet.cluster === cluster) onMessage(packet.message, from);
      else host.mark("ranges.foreign-message");
    },
  });
  return {
    send: (to, message) => socket.send(typeof to === "string" ? addressOf(to, options) : to, { cluster, message }),
    close: () => socket.close(),
  };
}
