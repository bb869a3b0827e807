/**
 * A datagram socket for messages of any size. A message that fits a UDP datagram is sent as it is. A larger one is sent
 * in pieces, each after the previous one was acknowledged, so that it cannot overflow the receiver's socket buffer.
 *
 * Delivery is still unreliable: a transfer is dropped when its receiver stays silent, and small messages overtake it.
 */
import type { Address, Codec, DatagramOptions, DatagramSocket, Host, Timer } from "../../sim/host.ts";
import { concatenate } from "./bytes.ts";
import { crc32 } from "./checksum.ts";
import { decodePiece, encodePiece, Piece } from "./piece.ts";

/** UDP carries 65,507 bytes. The difference leaves room for the header of single-port.ts. */
export const WHOLE_BYTES_MAX = 65_000;
const PIECE_BYTES = 32_768;
/** Larger messages are dropped. */
const MESSAGE_BYTES_MAX = 1 << 28;
const RETRY_US = 200_000;
const ATTEMPTS_MAX = 8;
/** Large messages that may wait for one receiver. Further ones are dropped. */
const QUEUE_MAX = 16;
/** Senders whose transfers are reassembled at the same time. */
const SENDERS_MAX = 256;

type SocketHost = Pick<Host, "boot" | "timers" | "mark"> & { readonly net: Pick<Host["net"], "open"> };

type Transfer = { readonly number: number; readonly bytes: Uint8Array; readonly checksum: number };
/** The first transfer of `queue` is in progress. */
type Outgoing = { readonly to: Address; readonly queue: Transfer[]; offset: number; attempts: number; timer?: Timer };
type Incoming = { readonly boot: number; readonly number: number; parts: Uint8Array[]; length: number; timer?: Timer };

/** Like `host.net.open`. Both ends must use it. */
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
  /** The message that `send` is passing on, so that it is measured only once. */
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
    // A protocol may repeat a message before its transfer has ended.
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
    const place = { boot: this.#host.boot.incarnation, number, offset, total: bytes.length };
    this.#socket.send(to, new Piece(place, bytes.subarray(offset, offset + PIECE_BYTES)));
    outgoing.timer = this.#host.timers.after(RETRY_US, () => this.#sendPiece(outgoing), { sync: true });
  }

  #takeAck({ place }: Piece, from: Address): void {
    const outgoing = this.#outgoing.get(keyOf(from));
    if (outgoing === undefined || place.boot !== this.#host.boot.incarnation) return;
    const { number, bytes } = outgoing.queue[0]!; // an empty queue is removed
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
    // The entry stays until it expires, to acknowledge a repeated last piece.
    incoming.parts = [];
    let message: M;
    try {
      message = this.#options.codec.decode(whole);
    } catch {
      return;
    }
    return this.#options.onMessage(message, from);
  }

  /** The transfer that a piece belongs to; null if a later one has replaced it, or there is no room. */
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
