/**
 * Lets statements outside of a transaction race. A simulated statement takes no time, so without this no other
 * statement could run between it and its implicit commit. As the seed decides, a statement that may write is wrapped in
 * a transaction whose commit follows a little later. Episodes do the same at chosen statements, with the same
 * `WRAPPING`.
 */
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import type { Connection, ConnectionHandlers, Host, Timer } from "../../sim/host.ts";
import { decodedOr, Reader, type Request } from "../kit/reader.ts";
import { mayWrite, UNKNOWN } from "../kit/statement.ts";
import { postgres, WRAPPING } from "./decoder.ts";
import { EXTENDED, Framer, PROTOCOL_3_0, STARTUP_BYTES_MAX, typeOf } from "./wire.ts";

/** A front returns the view of a host on which an engine listens. It may change the clients' data on the way. */
export type Front = (host: Host) => Host;

type Accept = (connection: Connection) => ConnectionHandlers;

/** A statement that is wrapped, with the replies so far. `timer` sends the commit. */
type Wrapped = { readonly text: string; readonly delayUs: number; readonly replies: Buffer[]; timer?: Timer };

/** The possible shares of the statements that are delayed. Each boot of the server draws one share. */
const RATES_PER_MILLION = [0, 250_000, 1_000_000];
const DELAY_US = { min: 100, max: 20_000 };
/**
 * The delays add up to at most `share` of the time, plus `burstUs`. Statements that queue for one row would otherwise
 * wait for the sum of their delays, and time out without a fault.
 */
const BUDGET = { share: 0.2, burstUs: 60_000 };
/** A connection that sends a longer request is left alone from then on. */
const REQUEST_BYTES_MAX = 1 << 20;

export const plainFront: Front = (host) => withTls(host, "postgres");

export const delayingFront: Front = (host) => {
  const plain = plainFront(host);
  const ratePerMillion = host.random.pick(RATES_PER_MILLION);
  if (ratePerMillion === 0) return plain;
  let paidUs = 0;
  const drawDelayUs = (): number => {
    const nowUs = host.clock.monotonicUs();
    if (paidUs - nowUs > BUDGET.burstUs / BUDGET.share || !host.random.chance(ratePerMillion)) return 0;
    const delayUs = host.random.between(DELAY_US.min, DELAY_US.max);
    paidUs = Math.max(paidUs, nowUs) + delayUs / BUDGET.share;
    return delayUs;
  };
  const listen: Host["net"]["listen"] = (port, accept, options) =>
    plain.net.listen(port, (connection) => new Relay(host, connection, accept, drawDelayUs).handlers, options);
  return Object.create(plain, { net: { value: { ...plain.net, listen } } }) as Host;
};

/** The relay stands between one client and the engine, and wraps some of its statements. */
class Relay {
  readonly handlers: ConnectionHandlers;
  readonly #host: Host;
  readonly #connection: Connection;
  readonly #engine: ConnectionHandlers;
  readonly #drawDelayUs: () => number;
  readonly #requests: Reader<Request> = new Reader(postgres().request);
  readonly #replies: Framer = new Framer();
  /** The client's bytes that the engine has not got yet, and the events with which the client then ended. */
  #input: Buffer = Buffer.alloc(0);
  readonly #endings: (() => unknown)[] = [];
  /** The phase is "opaque" once the relay cannot parse the client's bytes, which then pass unchanged. */
  #phase: "startup" | "requests" | "opaque" = "startup";
  /** The number of ReadyForQuery messages that the engine owes, and whether its last one showed no transaction. */
  #owed = 0;
  #isIdle = true;
  /** The part of the next request that a Flush has sent ahead. Only a statement's description may precede a BEGIN. */
  #sentAhead: "nothing" | "question" | "description" | "more" = "nothing";
  #wrapped: Wrapped | null = null;

  constructor(host: Host, connection: Connection, accept: Accept, drawDelayUs: () => number) {
    this.#host = host;
    this.#connection = connection;
    this.#drawDelayUs = drawDelayUs;
    const closing = (close: () => void) => (): void => {
      this.#abandon();
      close();
    };
    const engine = accept({
      ...connection,
      write: (bytes) => this.#onReply(bytes),
      end: closing(() => connection.end()),
      close: closing(() => connection.close()),
      reset: closing(() => connection.reset()),
    });
    this.#engine = engine;
    // As in Postgres, a statement still commits if its client has gone.
    const ending = (act: () => unknown): void => {
      this.#endings.push(act);
      this.#advance();
    };
    this.handlers = {
      ...engine,
      // The first statement of a process loads the parser, which leaves microtasks.
      sync: false,
      onData: (bytes) => {
        this.#input = Buffer.concat([this.#input, bytes]);
        this.#advance();
      },
      onEnd: () => ending(() => engine.onEnd?.()),
      onClose: (error) => ending(() => engine.onClose?.(error)),
    };
  }

  /** Passes the client's complete batches of messages to the engine, until one is wrapped. */
  #advance(): void {
    while (this.#wrapped === null && this.#input.length > 0) {
      const batch = this.#phase === "opaque" ? null : nextBatch(this.#input, this.#phase === "startup");
      if (batch === "incomplete" && this.#endings.length === 0) return;
      if (batch === null || batch === "incomplete") {
        this.#phase = "opaque";
        void this.#engine.onData(this.#take(this.#input.length));
      } else this.#send(this.#take(batch.length), batch.types);
    }
    if (this.#wrapped === null) for (const act of this.#endings.splice(0)) void act();
  }

  #take(length: number): Buffer {
    const taken = this.#input.subarray(0, length);
    this.#input = this.#input.subarray(length);
    return taken;
  }

  #send(bytes: Buffer, types: string): void {
    const [request] = this.#requests.read(bytes);
    const isQuiet = this.#owed === 0 && this.#isIdle && ["nothing", "description"].includes(this.#sentAhead);
    const delayUs = isQuiet && request !== undefined && isWorthDelaying(request) ? this.#drawDelayUs() : 0;
    if (this.#phase === "startup" || /[QSF]$/.test(types)) {
      this.#owed++;
      this.#sentAhead = "nothing";
    } else if (types.endsWith("H")) this.#sentAhead = isQuiet && types === "PDH" ? "question" : "more";
    this.#phase = "requests";
    if (delayUs === 0) return void this.#engine.onData(bytes);
    this.#owed++;
    this.#wrapped = { text: request!.text, delayUs, replies: [] };
    void this.#engine.onData(Buffer.concat([WRAPPING.begin, bytes]));
  }

  #onReply(bytes: Uint8Array): boolean {
    if (this.#phase === "opaque") return this.#connection.write(bytes);
    const wrapped = this.#wrapped;
    this.#replies.add(Buffer.from(bytes));
    for (let reply = this.#replies.next(); reply !== null; reply = this.#replies.next()) {
      const type = typeOf(reply);
      wrapped?.replies.push(reply);
      if (this.#sentAhead === "question" && "Tn".includes(type)) this.#sentAhead = "description";
      if (type !== "Z") continue;
      this.#owed--;
      this.#isIdle = reply.toString("latin1", 5) === "I";
    }
    if (wrapped === null) return this.#connection.write(bytes);
    if (this.#owed > 0) return true;
    if (wrapped.timer === undefined) {
      wrapped.timer = this.#host.timers.after(wrapped.delayUs, () => this.#commit(wrapped));
      return true;
    }
    const reply = WRAPPING.reply(Buffer.concat(wrapped.replies));
    if (reply === undefined) return true;
    this.#wrapped = null;
    // The engine is in the middle of a write, so it gets the client's next request in another event.
    if (this.#input.length > 0 || this.#endings.length > 0) this.#host.timers.after(0, () => this.#advance());
    return this.#connection.write(reply);
  }

  #commit({ text, delayUs }: Wrapped): void {
    this.#host.log(`commits ${delayUs / 1000} ms after the statement ran: ${text}`);
    this.#owed++;
    void this.#engine.onData(WRAPPING.commit);
  }

  /** Handles the engine's end of the session. A wrapped statement has not committed, so its client gets only errors. */
  #abandon(): void {
    const wrapped = this.#wrapped;
    if (wrapped === null) return;
    this.#wrapped = null;
    this.#phase = "opaque";
    wrapped.timer?.cancel();
    this.#connection.write(Buffer.concat(wrapped.replies.filter((reply) => typeOf(reply) === "E")));
    this.#host.timers.after(0, () => this.#advance());
  }
}

/** True if a request can be wrapped, and may write. The relay has no catalogue, so any function call may write. */
function isWorthDelaying(request: Request): boolean {
  const statement = decodedOr(request.statement, UNKNOWN);
  return statement.wrappable !== undefined && (mayWrite(statement) || statement.wrappable.hasCall);
}

/**
 * Finds the messages at the start of `input` that the engine answers together, and returns their length and types.
 * Returns null for invalid or very long messages, and for any first message other than a login.
 */
function nextBatch(input: Buffer, isFirst: boolean): { length: number; types: string } | "incomplete" | null {
  if (isFirst) {
    if (input.length < 8) return "incomplete";
    const length = input.readInt32BE(0);
    if (input.readInt32BE(4) !== PROTOCOL_3_0 || length < 8 || length > STARTUP_BYTES_MAX) return null;
    return length > input.length ? "incomplete" : { length, types: "" };
  }
  let types = "";
  for (let at = 0; at + 5 <= input.length; ) {
    const type = typeOf(input.subarray(at));
    const length = input.readInt32BE(at + 1);
    at += 1 + length;
    types += type;
    if (length < 4 || at > REQUEST_BYTES_MAX) return null;
    if (at <= input.length && !EXTENDED.includes(type)) return { length: at, types };
  }
  return "incomplete";
}
