/**
 * A datagram socket that is encrypted and authenticated with a cluster key. Each direction between two sockets has its
 * own session, which the sender starts with its first message. A receiver that does not know a session, for example
 * after a restart, drops the packet and replies with `forgotten`. The sender's next message then starts a new session.
 */
import { assertBytes } from "../../../sim/arguments.ts";
import {
  type Address,
  type Codec,
  DATAGRAM_BYTES_MAX,
  type DatagramOptions,
  type DatagramSocket,
  type Net,
  type Timer,
  type Timers,
} from "../../../sim/host.ts";
import { plainBytes } from "../connections.ts";
import type { Life } from "../life.ts";
import type { Handshakes, Offer, Session } from "./handshake.ts";
import {
  BODY_BYTES_MAX,
  bufferOf,
  headerOf,
  KIND,
  kindOf,
  NUMBER_BYTES,
  PREFIX_BYTES,
  REFUSAL,
  seal,
  unseal,
} from "./packets.ts";
import { throttle, type WarnAbout } from "./warnings.ts";

/** The dependencies that all encrypted sockets and connections of one host share. */
export type Keyed = {
  readonly plain: Net;
  readonly life: Life;
  readonly timers: Timers;
  readonly handshakes: Handshakes;
  readonly warnAbout: WarnAbout;
  readonly onOversized: (type: string, bytes: number) => void;
};

/** The sending state for one destination. Messages wait in `queue` until the handshake has produced a session. */
type Outgoing = {
  readonly to: Address;
  readonly offer: Offer;
  readonly queue: Uint8Array[];
  queuedBytes: number;
  session: Session | null;
  counter: number;
  timer?: Timer;
};

type Incoming = {
  readonly session: Session;
  readonly source: Address;
  /**
   * The replay filter: the highest accepted packet counter for each remainder modulo WINDOW. Null before the first
   * packet.
   */
  accepted: Float64Array | null;
  /** The half of a split message that arrived first. `head` is the packet counter of the message's first half. */
  part?: { readonly head: number; readonly body: Buffer } | undefined;
};

/** Size of a data packet's cleartext fields: the session's two IDs and the packet counter. */
const FIELD_BYTES = 3 * NUMBER_BYTES;
/** Size of the replay window. A packet may be dropped if this many later packets overtake it. */
const WINDOW = 128;
const HELLO_EVERY_US = 100_000;
const HELLOS_MAX = 40;
const QUEUE_BYTES_MAX = 1 << 20;
/** Maximum number of sessions in each direction. When it is reached, the oldest session is evicted. */
const SESSIONS_MAX = 16_384;
/**
 * Maximum number of incoming sessions that have not received a data packet yet. They have a separate table, because
 * replayed hellos create such sessions too.
 */
const UNPROVEN_MAX = 4_096;
const PACKETS: Codec<Buffer> = { typeOf: () => "sealed", encode: (packet) => packet, decode: bufferOf };

export class KeyedSocket<M> implements DatagramSocket<M> {
  readonly address: Address;
  readonly #keyed: Keyed;
  readonly #options: DatagramOptions<M>;
  readonly #socket: DatagramSocket<Buffer>;
  readonly #outgoing: Map<string, Outgoing> = new Map();
  readonly #outgoingById: Map<number, Outgoing> = new Map();
  readonly #incoming: Map<number, Incoming> = new Map();
  readonly #unproven: Map<number, Incoming> = new Map();
  /**
   * Limits the rate of refusals. An unrelated service may reply to each refusal, which would otherwise loop forever.
   */
  readonly #mayRefuse: (source: string) => boolean = throttle(1_000, 256);
  #isClosed = false;

  constructor(keyed: Keyed, options: DatagramOptions<M>) {
    this.#keyed = keyed;
    this.#options = options;
    const onMessage = (packet: Buffer, source: Address): void => this.#receive(packet, source);
    this.#socket = keyed.plain.open({ port: options.port, codec: PACKETS, onMessage });
    this.address = this.#socket.address;
  }

  send(to: Address, message: M): void {
    if (this.#isClosed || !this.#keyed.life.isAlive) return;
    const { codec } = this.#options;
    const bytes = codec.encode(message);
    assertBytes(bytes, "The result of codec.encode");
    if (bytes.length > DATAGRAM_BYTES_MAX) this.#keyed.onOversized(codec.typeOf(message), bytes.length);
    else this.#transmit(this.#outgoing.get(textOf(to)) ?? this.#start(to), bytes);
  }

  close(): void {
    this.#isClosed = true;
    for (const outgoing of this.#outgoing.values()) this.#forget(outgoing);
    this.#socket.close();
  }

  #start(to: Address): Outgoing {
    if (this.#outgoing.size >= SESSIONS_MAX) this.#forget(this.#outgoing.values().next().value!);
    const offer = this.#keyed.handshakes.offer("UDP", this.#options.port, to);
    const outgoing: Outgoing = { to, offer, queue: [], queuedBytes: 0, session: null, counter: 0 };
    this.#outgoing.set(textOf(to), outgoing);
    this.#outgoingById.set(offer.id, outgoing);
    const greet = (left: number): void => {
      this.#socket.send(to, offer.hello);
      const next = (): void => (left > 1 ? greet(left - 1) : this.#forget(outgoing));
      outgoing.timer = this.#keyed.timers.after(HELLO_EVERY_US, next);
    };
    greet(HELLOS_MAX);
    return outgoing;
  }

  #forget({ to, offer, timer }: Outgoing): void {
    timer?.cancel();
    this.#outgoing.delete(textOf(to));
    this.#outgoingById.delete(offer.id);
  }

  #transmit(outgoing: Outgoing, bytes: Uint8Array): void {
    const { session } = outgoing;
    if (session === null) {
      outgoing.queuedBytes += FIELD_BYTES + bytes.length;
      if (outgoing.queuedBytes <= QUEUE_BYTES_MAX) outgoing.queue.push(new Uint8Array(bytes));
      return;
    }
    const sendPacket = (kind: number, body: Uint8Array): void => {
      const fields = Buffer.allocUnsafe(FIELD_BYTES);
      fields.set(session.ids);
      fields.writeUIntBE(++outgoing.counter, session.ids.length, NUMBER_BYTES);
      this.#socket.send(outgoing.to, seal(session.sendKey, outgoing.counter, kind, fields, body));
    };
    // The largest messages leave no room for the header and the tag, and take two packets.
    const isSplit = bytes.length > BODY_BYTES_MAX;
    sendPacket(isSplit ? KIND.head : KIND.data, bytes.subarray(0, BODY_BYTES_MAX));
    if (isSplit) sendPacket(KIND.tail, bytes.subarray(BODY_BYTES_MAX));
  }

  #receive(packet: Buffer, source: Address): void {
    const kind = kindOf(packet);
    if (kind === KIND.welcome || kind === KIND.forgotten) this.#takeReply(kind, packet);
    else if (kind !== KIND.hello && kind !== KIND.foreign) this.#takeData(kind, packet, source);
    else if (REFUSAL.equals(packet)) this.#keyed.warnAbout(source, "refused");
    else this.#answer(packet, source);
  }

  #answer(packet: Buffer, source: Address): void {
    const { reply, session } = this.#keyed.handshakes.answer("UDP", this.#options.port, packet, source);
    if (session !== null) {
      const id = session.ids.readUIntBE(NUMBER_BYTES, NUMBER_BYTES);
      put(this.#unproven, UNPROVEN_MAX, id, { session, source, accepted: null });
    }
    // The source address may be forged, so never reply with more bytes than were received (no amplification).
    if (reply.length <= packet.length && (reply !== REFUSAL || this.#mayRefuse(textOf(source))))
      this.#socket.send(source, reply);
  }

  #takeReply(kind: number, packet: Buffer): void {
    const outgoing = this.#outgoingById.get(numberAt(packet, 0));
    if (outgoing === undefined) return;
    if (outgoing.session !== null) {
      // A `forgotten` packet is not authenticated. But a forger must have seen the session's ID, and causes only a new
      // handshake.
      if (kind === KIND.forgotten) this.#forget(outgoing);
      return;
    }
    outgoing.session = outgoing.offer.finish(packet);
    if (outgoing.session === null) return;
    outgoing.timer?.cancel();
    for (const bytes of outgoing.queue.splice(0)) this.#transmit(outgoing, bytes);
  }

  #takeData(kind: number, packet: Buffer, source: Address): void {
    const id = numberAt(packet, 1);
    const counter = numberAt(packet, 2);
    if (counter < 1) return;
    const incoming = this.#incoming.get(id) ?? this.#unproven.get(id);
    if (incoming?.source.host !== source.host || incoming.source.port !== source.port) {
      const theirId = packet.subarray(PREFIX_BYTES, PREFIX_BYTES + NUMBER_BYTES);
      this.#socket.send(source, headerOf(KIND.forgotten, theirId, 0));
      return;
    }
    if (counter <= (incoming.accepted?.[counter % WINDOW] ?? 0)) return;
    const body = unseal(incoming.session.receiveKey, counter, packet, FIELD_BYTES);
    if (body === null) {
      this.#keyed.warnAbout(source, "altered");
      return;
    }
    incoming.accepted ??= this.#establish(id, incoming);
    incoming.accepted[counter % WINDOW] = counter;
    const whole = kind === KIND.data ? body : joined(incoming, kind === KIND.head, counter, body);
    if (whole === null) return;
    let message: M;
    try {
      message = this.#options.codec.decode(plainBytes(whole));
    } catch {
      return;
    }
    this.#keyed.life.call(this.#options.onMessage, message, incoming.session.remote);
  }

  #establish(id: number, incoming: Incoming): Float64Array {
    this.#unproven.delete(id);
    put(this.#incoming, SESSIONS_MAX, id, incoming);
    // If the peer has restarted, drop the outgoing session to it. The reply to this message would be lost on that
    // session.
    const back = this.#outgoing.get(textOf(incoming.session.remote));
    if (back?.session && back.session.boot !== incoming.session.boot) this.#forget(back);
    return new Float64Array(WINDOW);
  }
}

/** Reassembles a split message from its two packets, which may arrive in either order. Null until both have arrived. */
function joined(incoming: Incoming, isHead: boolean, counter: number, body: Buffer): Buffer | null {
  const head = isHead ? counter : counter - 1;
  const other = incoming.part;
  incoming.part = other?.head === head ? undefined : { head, body };
  return other?.head === head ? Buffer.concat(isHead ? [body, other.body] : [other.body, body]) : null;
}

/** Returns the number at this index in a packet's cleartext fields, or -1 if the packet is too short. */
function numberAt(packet: Buffer, index: number): number {
  const offset = PREFIX_BYTES + index * NUMBER_BYTES;
  return packet.length < offset + NUMBER_BYTES ? -1 : packet.readUIntBE(offset, NUMBER_BYTES);
}

function put(table: Map<number, Incoming>, sizeMax: number, id: number, incoming: Incoming): void {
  if (table.size >= sizeMax) table.delete(table.keys().next().value!);
  table.set(id, incoming);
}

function textOf({ host, port }: Address): string {
  return `${host}:${port}`;
}
