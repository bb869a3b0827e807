/**
 * A datagram socket for messages that may exceed one UDP datagram. A message that fits is sent unchanged. A larger
 * message is sent in pieces, each after the previous piece was acknowledged, so that it cannot overflow the receiver's
 * socket buffer.
 *
 * Delivery is still unreliable and unordered: a transfer is dropped if its receiver does not respond, and small
 * messages can overtake it.
 */
import type { Address, Codec, DatagramOptions, DatagramSocket, Host, Timer } from "../../sim/host.ts";
import { bootIdOf } from "./boot-ids.ts";
import { concatenate } from "./bytes.ts";
import { crc32 } from "./checksum.ts";
import { decodePiece, encodePiece, Piece } from "./piece.ts";

/**
 * Maximum size of a message that is sent in one datagram. UDP carries 65,507 bytes, and the difference leaves room for
 * the header of single-port.ts.
 */
export const WHOLE_BYTES_MAX = 65_000;
const PIECE_BYTES = 32_768;
/** Maximum size of a message (256 MiB). Larger messages are dropped. */
const MESSAGE_BYTES_MAX = 1 << 28;
const RETRY_US = 200_000;
const ATTEMPTS_MAX = 8;
/** Maximum number of large messages queued for one receiver. Further messages are dropped. */
const QUEUE_MAX = 16;
/** Maximum number of senders whose large messages are reassembled at the same time. */
const SENDERS_MAX = 256;

type SocketHost = Pick<Host, "boot" | "timers" | "mark"> & { readonly net: Pick<Host["net"], "open"> };

type Transfer = { readonly number: number; readonly bytes: Uint8Array; readonly checksum: number };
/** The large messages queued for one receiver. The first transfer in `queue` is in progress. */
type Outgoing = { readonly to: Address; readonly queue: Transfer[]; offset: number; attempts: number; timer?: Timer };
type Incoming = { readonly boot: number; readonly number: number; parts: Uint8Array[]; length: number; timer?: Timer };

/**
 * Opens a datagram socket like `host.net.open`, but one that also carries large messages. Sender and receiver must both
 * use this function.
 */
export function openLarge<M>(host: SocketHost, options: DatagramOptions<M>): DatagramSocket<M> {
  return new LargeSocket(host, options);
}

class LargeSocket<M> implements DatagramSocket<M> {
  readonly address: Address;
  readonly #host: SocketHost;
  readonly #options: DatagramOptions<M>;
  readonly #socket: DatagramSocket<M | Piece>;
  readonly #outgoing: Map<string, Outgoing> = new Map();
  readonly #incoming: Map<string, Incoming> = new Map();
  /**
   * The size and encoding of the message that `send` is currently passing to the underlying socket, cached so that they
   * are computed only once.
   */
  #sending: { readonly message: M; readonly size: number; readonly bytes: Uint8Array | null } | null = null;
  #number = 0;

  constructor(host: SocketHost, options: DatagramOptions<M>) {
    this.#host = host;
    this.#options = options;
    this.#socket = host.net.open<M | Piece>({
      ...options,
      codec: this.#codec(options.codec),
      onMessage: (message, from) => {
        if (!(message instanceof Piece)) return options.onMessage(message, from);
        return message.bytes === null ? this.#takeAck(message, from) : this.#takePiece(message, message.bytes, from);
      },
    });
    this.address = this.#socket.address;
  }

  send(to: Address, message: M): void {
    const { codec } = this.#options;
    const bytes = codec.sizeOf === undefined ? codec.encode(message) : null;
    const size = bytes?.length ?? codec.sizeOf!(message);
    if (size > WHOLE_BYTES_MAX) {
      this.#enqueue(to, bytes ?? codec.encode(message));
      return;
    }
    this.#sending = { message, size, bytes };
    this.#socket.send(to, message);
    this.#sending = null;
  }

  close(): void {
    for (const { timer } of [...this.#outgoing.values(), ...this.#incoming.values()]) timer?.cancel();
    this.#outgoing.clear();
    this.#incoming.clear();
    this.#socket.close();
  }

  #codec(inner: Codec<M>): Codec<M | Piece> {
    const encode = (message: M | Piece): Uint8Array => {
      if (message instanceof Piece) return encodePiece(message);
      return (this.#sending?.message === message ? this.#sending.bytes : null) ?? inner.encode(message);
    };
    const typeOf = (message: M | Piece): string => {
      if (!(message instanceof Piece)) return inner.typeOf(message);
      return message.bytes === null ? "piece-ack" : "piece";
    };
    const codec = { typeOf, encode, decode: (bytes: Uint8Array) => decodePiece(bytes) ?? inner.decode(bytes) };
    if (inner.sizeOf === undefined) return codec;
    const sizeOf = (message: M | Piece): number => {
      if (message instanceof Piece) return encodePiece(message).length;
      return this.#sending?.message === message ? this.#sending.size : inner.sizeOf!(message);
    };
    return { ...codec, sizeOf };
  }

  #enqueue(to: Address, bytes: Uint8Array): void {
    const outgoing = this.#outgoing.get(keyOf(to)) ?? { to, queue: [], offset: 0, attempts: 0 };
    const { queue } = outgoing;
    if (queue.length >= QUEUE_MAX || bytes.length > MESSAGE_BYTES_MAX) {
      this.#host.mark("pieces.dropped");
      return;
    }
    // Drop a message that is already queued, because a protocol may resend it before its transfer has ended.
    const checksum = crc32(bytes);
    if (queue.some((other) => other.checksum === checksum && other.bytes.length === bytes.length)) return;
    queue.push({ number: ++this.#number, bytes, checksum });
    this.#outgoing.set(keyOf(to), outgoing);
    if (queue.length === 1) this.#sendPiece(outgoing);
  }

  #sendPiece(outgoing: Outgoing): void {
    const { to, queue, offset } = outgoing;
    const [transfer] = queue;
    if (transfer === undefined || outgoing.attempts === ATTEMPTS_MAX) {
      if (transfer !== undefined) this.#host.mark("pieces.unanswered");
      this.#outgoing.delete(keyOf(to));
      return;
    }
    if (outgoing.attempts > 0) this.#host.mark("pieces.repeated");
    outgoing.attempts += 1;
    const { number, bytes } = transfer;
    const place = { boot: bootIdOf(this.#host), number, offset, total: bytes.length };
    this.#socket.send(to, new Piece(place, bytes.subarray(offset, offset + PIECE_BYTES)));
    outgoing.timer = this.#host.timers.after(RETRY_US, () => this.#sendPiece(outgoing), { sync: true });
  }

  #takeAck({ place }: Piece, from: Address): void {
    const outgoing = this.#outgoing.get(keyOf(from));
    if (outgoing === undefined || place.boot !== bootIdOf(this.#host)) return;
    const { number, bytes } = outgoing.queue[0]!; // An empty queue is removed.
    if (place.number !== number || place.offset !== outgoing.offset) return;
    outgoing.timer?.cancel();
    outgoing.attempts = 0;
    outgoing.offset += PIECE_BYTES;
    if (outgoing.offset >= bytes.length) {
      outgoing.queue.shift();
      outgoing.offset = 0;
    }
    this.#sendPiece(outgoing);
  }

  #takePiece({ place }: Piece, bytes: Uint8Array, from: Address): void | Promise<void> {
    const incoming = this.#incomingOf(place, keyOf(from));
    if (incoming === null || place.offset > incoming.length) return;
    this.#socket.send(from, new Piece(place, null));
    if (place.offset < incoming.length) return;
    incoming.parts.push(bytes);
    incoming.length += bytes.length;
    if (incoming.length < place.total) return;
    const whole = concatenate(incoming.parts);
    // Free the data but keep the transfer's entry until it expires, so that a resent last piece is acknowledged again.
    incoming.parts = [];
    let message: M;
    try {
      message = this.#options.codec.decode(whole);
    } catch {
      return;
    }
    return this.#options.onMessage(message, from);
  }

  /**
   * Returns the state of the transfer that a piece belongs to, and creates it if necessary. Returns null if a later
   * transfer from that sender has replaced it, or if a limit is exceeded.
   */
  #incomingOf({ boot, number, total }: Piece["place"], key: string): Incoming | null {
    const known = this.#incoming.get(key);
    if (total > MESSAGE_BYTES_MAX || (known === undefined && this.#incoming.size >= SENDERS_MAX)) return null;
    const order = known === undefined ? 1 : boot - known.boot || number - known.number;
    if (order < 0) return null;
    known?.timer?.cancel();
    const incoming: Incoming = order === 0 ? known! : { boot, number, parts: [], length: 0 };
    const expire = (): void => void this.#incoming.delete(key);
    incoming.timer = this.#host.timers.after(2 * ATTEMPTS_MAX * RETRY_US, expire, { sync: true });
    this.#incoming.set(key, incoming);
    return incoming;
  }
}

function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}
