/**
 * Intercepts one outgoing connection of a program. It splits the bytes into messages for the tap, and matches each with
 * its reply.
 */
import {
  decodedOr,
  type Failure,
  type Protocol,
  Reader,
  type Request,
  type Response,
} from "../../servers/kit/reader.ts";
import { endsTransaction, type Statement, UNKNOWN } from "../../servers/kit/statement.ts";
import { HelloFilter, isHandshake } from "../../servers/kit/tls.ts";
import { protocolOf } from "../../servers/traffic.ts";
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import type { Message, Tap } from "./tap.ts";

type Decoder = Protocol & { readonly requests: Reader<Request>; readonly responses: Reader<Response> };
/** A request that awaits its reply. `message` is null if the tap ignores the request, as it does housekeeping. */
type Pending = { readonly message: Message | null; readonly session: string | undefined };

const MESSAGE_BYTES_MAX = 64 << 20;

export class TappedConnection {
  readonly from: string;
  readonly to: string;
  /** The first message of the connection's open transaction, or null if there is none. */
  transaction: Message | null = null;
  readonly #tap: Tap;
  readonly #host: Host;
  readonly #connection: Connection;
  #decoder: Decoder | null = null;
  /** The requests that have not received a reply yet, oldest first. */
  readonly #waiting: Pending[] = [];
  /** The message that the program has only partly written, if any. */
  #partial: Message | null = null;
  /**
   * The writes and closes that are deferred while a message on this connection is suspended. Null if none is suspended.
   */
  #queue: (() => void)[] | null = null;
  /** The incoming events that are deferred while a reply is delayed. Null if no reply is delayed. */
  #arrivals: (() => unknown)[] | null = null;
  /** Skips the server's part of a TLS handshake before replies are decoded. Null unless the client has begun one. */
  #hello: HelloFilter | null = null;
  #rewrite: { readonly reply: Failure["reply"]; received: Buffer } | null = null;

  constructor(tap: Tap, host: Host, connection: Connection) {
    this.from = host.name;
    this.to = connection.remote.host;
    this.#tap = tap;
    this.#host = host;
    this.#connection = connection;
    tap.connections.add(this);
  }

  get isHeld(): boolean {
    return this.#queue !== null;
  }

  wrap(make: (connection: Connection) => ConnectionHandlers): ConnectionHandlers {
    const connection = this.#connection;
    const gone = (act: () => void) => (): void => {
      this.#tap.connections.delete(this);
      this.#inOrder(act);
    };
    const write = (bytes: Uint8Array): boolean => {
      this.#onWrite(bytes);
      if (this.#queue === null) return connection.write(bytes);
      const copy = Uint8Array.from(bytes);
      this.#queue.push(() => connection.write(copy));
      if (this.#tap.instead === "commit") this.#holdCommit();
      return true;
    };
    const { end, close, reset } = connection;
    const handlers = make({ ...connection, write, end: gone(end), close: gone(close), reset: gone(reset) });
    const arrive = <T>(act: () => T): T | undefined =>
      this.#arrivals === null ? act() : void this.#arrivals.push(act);
    return {
      ...handlers,
      onData: (bytes) =>
        arrive(() => {
          const given = this.#onRead(bytes);
          return given && handlers.onData(given);
        }),
      onEnd: () => {
        this.#tap.connections.delete(this);
        return arrive(() => handlers.onEnd?.());
      },
      onClose: (error) => {
        this.#tap.connections.delete(this);
        return arrive(() => handlers.onClose?.(error));
      },
    };
  }

  /**
   * Makes the suspended message fail when it is released. Returns false if that is not possible: it must be one
   * complete statement, and the only pending one on the connection.
   */
  failHeld(): boolean {
    const failure = this.#decoder?.failure;
    const [first, ...others] = this.#waiting;
    if (failure === undefined || this.#partial !== null || others.length > 0 || !first?.message) return false;
    // Never fail a COMMIT or ROLLBACK. A real failure would end the transaction, whereas the injected one would leave
    // it open.
    if (endsTransaction(first.message.statement)) return false;
    this.#rewrite = { reply: failure.reply, received: Buffer.alloc(0) };
    this.#queue = [() => this.#connection.write(failure.request), ...(failure.isPrefix ? this.#queue! : [])];
    return true;
  }

  /**
   * Runs the suspended statement inside an explicit transaction, and suspends the commit instead. Does nothing unless
   * the statement is complete and the only pending one on the connection.
   */
  #holdCommit(): void {
    const wrapping = this.#decoder?.wrapping;
    const message = this.#tap.held?.message;
    if (wrapping === undefined || message?.statement.wrappable === undefined || this.transaction !== null) return;
    if (this.#partial !== null || this.#waiting.length !== 1 || this.#rewrite !== null) return;
    this.#rewrite = { reply: wrapping.reply, received: Buffer.alloc(0) };
    this.#connection.write(wrapping.begin);
    for (const act of this.#queue!) act();
    this.#queue = [() => this.#connection.write(wrapping.commit)];
    this.#tap.log.push(message, "that statement has run, and has not committed yet");
  }

  #inOrder(act: () => void): void {
    if (this.#queue === null) act();
    else this.#queue.push(act);
  }

  #onWrite(bytes: Uint8Array): void {
    if (isHandshake(bytes)) {
      this.#hello ??= new HelloFilter();
      return;
    }
    const protocol = this.#decoder === null ? protocolOf(Buffer.from(bytes)) : null;
    if (protocol !== null) {
      const requests = new Reader(protocol.request, MESSAGE_BYTES_MAX);
      this.#decoder = { ...protocol, requests, responses: new Reader(protocol.response, MESSAGE_BYTES_MAX) };
    }
    for (const { text, session, isUnacknowledged, ...request } of this.#decoder?.requests.read(bytes) ?? []) {
      const statement = decodedOr(request.statement, UNKNOWN);
      const message = this.#partial ?? (this.#tap.ignores(this, text, statement) ? null : this.#send(text, statement));
      if (message !== null) Object.assign(message, { text, statement });
      this.#partial = null;
      if (isUnacknowledged !== true) this.#waiting.push({ message, session });
    }
    if (this.#decoder?.requests.isMidway && !this.#tap.ignores(this, "", UNKNOWN))
      this.#partial ??= this.#send("", UNKNOWN);
    if (this.#decoder === null) this.#tap.undecoded.set(this.to, "unknown");
    else if (this.#decoder.requests.isBroken) this.#tap.undecoded.set(this.to, "broken");
  }

  #send(text: string, statement: Statement): Message {
    const tap = this.#tap;
    const draft = {
      to: this.to,
      connection: this,
      text,
      statement,
      advice: this.#decoder!.advice,
    };
    const message = tap.send(this.#host, draft, () => {
      const queue = this.#queue ?? this.#arrivals ?? [];
      [this.#queue, this.#arrivals] = [null, null];
      for (const act of queue) act();
    });
    if (tap.held?.message !== message) this.#queue?.push(() => tap.list(message));
    else if (tap.instead !== "reply") this.#queue = [];
    else {
      this.#arrivals = [];
      tap.log.push(message, "the reply is delayed");
    }
    return message;
  }

  /**
   * Decodes incoming bytes, and returns those to pass to the program. Returns undefined while a reply that must be
   * rewritten is incomplete.
   */
  #onRead(read: Uint8Array): Uint8Array | undefined {
    let bytes: Uint8Array | undefined = read;
    if (this.#rewrite !== null) {
      this.#rewrite.received = Buffer.concat([this.#rewrite.received, read]);
      bytes = this.#rewrite.reply(this.#rewrite.received);
      if (bytes === undefined) return undefined;
      this.#rewrite = null;
    }
    const data = this.#hello?.after(bytes) ?? bytes;
    if (this.#decoder === null) return bytes;
    for (const response of this.#decoder.responses.read(data)) {
      const request = response.isPushed ? undefined : this.#waiting.shift();
      if (request !== undefined) this.#onResponse(request, response);
    }
    // Once replies cannot be decoded, the tap no longer knows which transactions are open.
    if (this.#decoder.responses.isBroken && this.#decoder.failure !== undefined)
      this.#tap.undecoded.set(this.to, "broken");
    return bytes;
  }

  #onResponse({ message, session }: Pending, { text, error, isInTransaction }: Response): void {
    const { sessions } = this.#tap;
    const before = session === undefined ? this.transaction : (sessions.get(session) ?? null);
    const after = (isInTransaction ?? before !== null) ? (before ?? message) : null;
    if (session === undefined) this.transaction = after;
    else if (after === null) sessions.delete(session);
    else sessions.set(session, after);
    if (message === null) return;
    Object.assign(message, { reply: text, error, isInTransaction: (before ?? after) !== null });
    this.#tap.onReply(message);
  }
}
