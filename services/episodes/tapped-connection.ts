/** One outgoing connection of a program under the tap: cuts its bytes into messages, and matches their replies. */
import { message as postgresMessage } from "../../servers/postgres/wire.ts";
import { document } from "../../servers/mongodb/bson.ts";
import { FAIL_NEXT, message as mongodbMessage } from "../../servers/mongodb/wire.ts";
import { COMMAND, command, errorPayload, framed, packetIn } from "../../servers/mysql/wire.ts";
import type { Connection, ConnectionHandlers, Host } from "../../sim/host.ts";
import { transactionStepOf, UNACKNOWLEDGED } from "../../servers/mongodb/decoder.ts";
import { isBookkeeping } from "../../servers/mysql/decoder.ts";
import { PUSHED } from "../../servers/redis/decoder.ts";
import { isHandshake } from "../../servers/kit/tls.ts";
import { trafficDecoder } from "../../servers/traffic.ts";
import type { Message, Tap } from "./tap.ts";

/** What drivers send on a new connection or to keep it alive. It touches no data. */
const HOUSEKEEPING =
  /^(?:\(connect\)|SET (?:SESSION )?(?:client_|time ?zone|names|search_path|standard_|application_name|statement_timeout)|SHOW |SELECT (?:version\(\)|\d+);?$|(?:AUTH|HELLO|CLIENT|INFO|PING|QUIT)\b|(?:BZPOPMIN|BRPOPLPUSH|BLMOVE) \S*bull)/i;
const BOUNDARY = /(?:^|;)\s*(?:(BEGIN|START TRANSACTION|MULTI)|COMMIT|END|ROLLBACK(?! TO)|ABORT|EXEC|DISCARD)\b/gi;

/** How to make a statement fail as its timeout would: `request` replaces it, and `reply` what the server answers. */
type Failure = {
  readonly request: Buffer;
  /** The statement itself follows `request`. */
  readonly isPrefix?: true;
  readonly reply: (received: Buffer) => Buffer | undefined;
};

const FAILURES: { readonly [protocol: string]: Failure } = {
  mongodb: { request: mongodbMessage(document({ [FAIL_NEXT]: 1 })), isPrefix: true, reply: (received) => received },
  mysql: {
    // The transaction goes on.
    request: framed([command(COMMAND.query, "DO 0")], 0),
    reply: (received) =>
      packetIn(received) && framed([errorPayload(1317, "70100", "Query execution was interrupted")], 1),
  },
  postgres: {
    // A real error aborts the transaction on the server too.
    request: postgresMessage("Q", "SELECT 1/0"),
    reply: (received) => {
      const ready = received.subarray(-6);
      const error = postgresMessage(
        "E",
        "SERROR",
        "VERROR",
        "C57014",
        "Mcanceling statement due to statement timeout",
        "",
      );
      return ready.toString("latin1", 0, 5) === "Z\0\0\0\x05" ? Buffer.concat([error, ready]) : undefined;
    },
  },
};

export class TappedConnection {
  readonly from: string;
  /** The message that began the transaction that is open. */
  transaction: Message | null = null;
  readonly #tap: Tap;
  readonly #host: Host;
  readonly #connection: Connection;
  readonly #decode: ReturnType<typeof trafficDecoder> = trafficDecoder();
  #protocol: string | undefined;
  /** The requests without a reply; null for housekeeping. */
  readonly #waiting: (Message | null)[] = [];
  /** The message whose last bytes are still to come. */
  #partial: Message | null = null;
  /** What the program has done on the connection since its message was held. */
  #queue: (() => void)[] | null = null;
  #failing: { readonly failure: Failure; received: Buffer } | null = null;

  constructor(tap: Tap, host: Host, connection: Connection) {
    this.from = host.name;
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
      return true;
    };
    const { end, close, reset } = connection;
    const handlers = make({ ...connection, write, end: gone(end), close: gone(close), reset: gone(reset) });
    return {
      ...handlers,
      onData: (bytes) => {
        const given = this.#onRead(bytes);
        return given && handlers.onData(given);
      },
      onEnd: () => {
        this.#tap.connections.delete(this);
        return handlers.onEnd?.();
      },
      onClose: (error) => {
        this.#tap.connections.delete(this);
        return handlers.onClose?.(error);
      },
    };
  }

  /** Makes the held message fail at its release. False if it is not one whole statement, alone on the connection. */
  failHeld(): boolean {
    const failure = FAILURES[this.#protocol ?? ""];
    const [first, ...others] = this.#waiting;
    if (failure === undefined || this.#partial !== null || others.length > 0 || !first) return false;
    // A COMMIT that fails would have ended its transaction.
    if ([...first.text.matchAll(BOUNDARY)].some(([, begins]) => begins === undefined)) return false;
    if (/^(?:commit|abort)Transaction/.test(first.text)) return false;
    this.#failing = { failure, received: Buffer.alloc(0) };
    this.#queue = [() => this.#connection.write(failure.request), ...(failure.isPrefix ? this.#queue! : [])];
    return true;
  }

  #inOrder(act: () => void): void {
    if (this.#queue === null) act();
    else this.#queue.push(act);
  }

  #onWrite(bytes: Uint8Array): void {
    if (isHandshake(bytes)) return;
    const found = this.#decode("", this.#connection.local, bytes);
    const texts = (found?.["requests"] ?? []) as readonly string[];
    this.#protocol ??= found?.["protocol"] as string | undefined;
    // Before the first whole request, the protocol is unknown or being negotiated.
    if (this.#protocol === undefined) return;
    if (this.#protocol === "mysql" && this.#partial === null && isBookkeeping(bytes)) {
      this.#waiting.push(...texts.map(() => null));
      return;
    }
    if (texts.length === 0) this.#partial ??= this.#send("");
    for (const text of texts) {
      const message = this.#partial ?? (HOUSEKEEPING.test(text) ? null : this.#send(text));
      if (message !== null) message.text = text;
      this.#partial = null;
      if (!text.endsWith(UNACKNOWLEDGED)) this.#waiting.push(message);
    }
  }

  #send(text: string): Message {
    const message = this.#tap.send(this.#host, this.#connection.remote.host, this, text, () => {
      const queue = this.#queue ?? [];
      this.#queue = null;
      for (const act of queue) act();
    });
    if (this.#tap.held?.message === message) this.#queue = [];
    else this.#queue?.push(() => this.#tap.list(message));
    return message;
  }

  /** Undefined while a reply is kept back. */
  #onRead(read: Uint8Array): Uint8Array | undefined {
    let bytes: Uint8Array | undefined = read;
    if (this.#failing !== null) {
      this.#failing.received = Buffer.concat([this.#failing.received, read]);
      bytes = this.#failing.failure.reply(this.#failing.received);
      if (bytes === undefined) return undefined;
      this.#failing = null;
    }
    const replies = (this.#decode("", this.#connection.remote, bytes)?.["responses"] ?? []) as readonly string[];
    for (const reply of replies.filter((each) => !each.startsWith(PUSHED))) {
      const message = this.#waiting.shift();
      if (!message) continue;
      message.reply = reply;
      this.#tap.answer(message);
      if (this.#protocol === "mongodb") this.#followSession(message, reply);
      else
        for (const [, begins] of message.text.matchAll(BOUNDARY))
          this.transaction = begins === undefined || reply.startsWith("ERROR") ? null : message;
    }
    return bytes;
  }

  /** MongoDB aborts a transaction at its first error. */
  #followSession(message: Message, reply: string): void {
    const { id, step } = transactionStepOf(message.text) ?? {};
    if (id === undefined) return;
    if (reply.startsWith("ERROR") || step === "commits" || step === "aborts") this.#tap.sessions.delete(id);
    else if (step === "starts") this.#tap.sessions.set(id, message);
  }
}
