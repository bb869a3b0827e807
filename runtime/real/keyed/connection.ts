/**
 * A Connection that is encrypted and authenticated with a cluster key. After the handshake, each packet's nonce is its
 * position in the stream, so an altered, repeated or missing packet breaks the connection. The end of the stream is a
 * packet too, and a FIN without that packet is an error.
 */
import { checkedConnection } from "../../../sim/arguments.ts";
import { type Address, type Connection, type ConnectionHandlers, NetError, type Timer } from "../../../sim/host.ts";
import { plainBytes } from "../connections.ts";
import type { Keyed } from "./datagrams.ts";
import type { Session } from "./handshake.ts";
import { BODY_BYTES_MAX, bufferOf, KIND, kindOf, lengthOf, NO_BYTES, PREFIX_BYTES, seal, unseal } from "./packets.ts";

/** One side of the handshake. Exactly one of `open` and `fail` is called, unless `open` throws. */
export type Opening = {
  readonly isInitiator: boolean;
  readonly timeoutUs: number;
  /**
   * Handles the peer's first packet, or its first bytes if they are not a valid packet. Returns the session, or null to
   * refuse the peer.
   */
  greet(packet: Buffer): Session | null;
  /** Called once the peer has proved that it has the cluster key. Returns the program's handlers. */
  open(connection: Connection): ConnectionHandlers;
  fail(error: NetError, isRefused: boolean): void;
};

const HANDSHAKE_BYTES_MAX = 4_096;
/** Delay before a refused peer's connection is reset. Without it, the peer would reconnect at once. */
const REFUSED_US = 1_000_000;
/**
 * After `close`, the socket stays open this long for the peer's end-of-stream packet, which would otherwise cause a
 * reset.
 */
const LINGER_US = 5_000_000;

export class KeyedConnection implements Connection {
  readonly local: Address;
  remote: Address;
  /** The handlers to attach to the underlying plain connection. */
  readonly handlers: ConnectionHandlers;
  readonly #keyed: Keyed;
  readonly #inner: Connection;
  readonly #opening: Opening;
  #session: Session | null = null;
  #program: ConnectionHandlers | null = null;
  #timer: Timer;
  #unparsed: Buffer = NO_BYTES;
  /**
   * Decrypted data that the program has not received yet. Invariant: between events, it is empty unless the underlying
   * connection is paused.
   */
  readonly #undelivered: Buffer[] = [];
  #sent = 0;
  #received = 0;
  #error: NetError | null = null;
  #isRefused = false;
  #isPaused = false;
  #isClosed = false;
  #hasPeerEnded = false;

  constructor(keyed: Keyed, inner: Connection, opening: Opening) {
    this.local = inner.local;
    this.remote = inner.remote;
    this.#keyed = keyed;
    this.#inner = inner;
    this.#opening = opening;
    this.#timer = keyed.timers.after(opening.timeoutUs, () => this.#break("ETIMEDOUT", "the handshake took too long"));
    this.handlers = {
      onData: (bytes) => this.#receive(bufferOf(bytes)),
      onDrain: () => this.#listener()?.onDrain?.(),
      onEnd: () =>
        this.#hasPeerEnded ? this.#listener()?.onEnd?.() : this.#break("ECONNRESET", "the stream was cut off"),
      onClose: (cause) => {
        this.#timer.cancel();
        const error = this.#error ?? cause;
        if (this.#program !== null) return this.#listener()?.onClose?.(error);
        opening.fail(error ?? new NetError("ECONNRESET", "closed during the handshake"), this.#isRefused);
      },
    };
  }

  write(bytes: Uint8Array): boolean {
    let at = 0;
    for (; bytes.length - at > BODY_BYTES_MAX; at += BODY_BYTES_MAX)
      this.#send(KIND.data, bytes.subarray(at, at + BODY_BYTES_MAX));
    return this.#send(KIND.data, bytes.subarray(at));
  }

  end(): void {
    this.#send(KIND.end, NO_BYTES);
    this.#inner.end();
  }

  reset(): void {
    this.#error ??= new NetError("ECONNABORTED", "reset by this side");
    this.#inner.reset();
  }

  pause(): void {
    this.#isPaused = true;
    this.#inner.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (this.#undelivered.length === 0) this.#inner.resume();
    else
      this.#keyed.timers.after(0, () => {
        this.#deliver();
        if (!this.#isPaused) this.#inner.resume();
      });
  }

  setKeepAlive(options: Parameters<Connection["setKeepAlive"]>[0]): void {
    this.#inner.setKeepAlive(options);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.end();
    this.resume();
    this.#timer = this.#keyed.timers.after(LINGER_US, () => this.#inner.close());
  }

  #listener(): ConnectionHandlers | null {
    return this.#isClosed ? null : this.#program;
  }

  #send(kind: number, body: Uint8Array): boolean {
    // The session exists, because the program gets the connection only after the handshake.
    return this.#inner.write(seal(this.#session!.sendKey, this.#sent++, kind, NO_BYTES, body));
  }

  #break(code: NetError["code"], reason: string): void {
    this.#error ??= new NetError(code, reason);
    this.#inner.reset();
  }

  #receive(bytes: Buffer): void {
    let rest = this.#unparsed.length === 0 ? bytes : Buffer.concat([this.#unparsed, bytes]);
    while (this.#error === null && rest.length >= PREFIX_BYTES) {
      const isTooLong = this.#program === null && lengthOf(rest) > HANDSHAKE_BYTES_MAX;
      // Bytes that are not a valid packet are passed on at once, so that they are rejected without waiting for more.
      const length = kindOf(rest) === KIND.foreign || isTooLong ? rest.length : lengthOf(rest);
      if (rest.length < length) break;
      if (this.#session === null) this.#greet(rest.subarray(0, length));
      else this.#take(this.#session, rest.subarray(0, length));
      rest = rest.subarray(length);
    }
    this.#unparsed = this.#error === null && rest.length > 0 ? rest : NO_BYTES;
    this.#deliver();
  }

  #greet(packet: Buffer): void {
    const { isInitiator, greet } = this.#opening;
    this.#session = greet(packet);
    if (this.#session === null) {
      this.#isRefused = true;
      this.#error = new NetError("ECONNREFUSED", "the peer has another cluster key or another name");
      this.#timer.cancel();
      this.#timer = this.#keyed.timers.after(isInitiator ? 0 : REFUSED_US, () => this.reset());
    } else if (isInitiator) {
      // Send an empty packet, which proves to the listener that the hello was not a replay. The program itself may wait
      // for the listener to send first.
      this.#send(KIND.data, NO_BYTES);
      this.#open(this.#session);
    }
  }

  #take(session: Session, packet: Buffer): void {
    const body = unseal(session.receiveKey, this.#received++, packet, 0);
    if (body === null) {
      this.#keyed.warnAbout(this.remote, "altered");
      this.#break("ECONNRESET", "the stream was altered");
      return;
    }
    if (this.#program === null) this.#open(session);
    if (kindOf(packet) === KIND.end) this.#hasPeerEnded = true;
    if (body.length > 0) this.#undelivered.push(body);
  }

  #open({ remote }: Session): void {
    this.#timer.cancel();
    this.remote = remote;
    this.#keyed.life.call(() => {
      this.#program = this.#opening.open(checkedConnection(this));
    });
    if (this.#program === null) this.reset();
  }

  #deliver(): void {
    if (this.#isPaused || this.#undelivered.length === 0) return;
    const parts = this.#undelivered.splice(0);
    const listener = this.#listener();
    if (listener === null || this.#error !== null) this.reset();
    else
      this.#keyed.life.call(() => listener.onData(plainBytes(parts.length === 1 ? parts[0]! : Buffer.concat(parts))));
  }
}
