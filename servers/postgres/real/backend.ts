/** One connection to the real server, and the process behind it. */
import { Channel, poll, ServerError } from "../../kit/channel.ts";
import { decoded, Framer, fieldOf, firstValue, message, PROTOCOL_3_0, typeOf } from "../wire.ts";

export const RUN_AGAIN = "Run the command again. If it fails again, use another engine for this server.";

/** Far beyond what a statement of a test takes, also on a busy machine. */
const REPLY_MS_MAX = 120_000;

export class Backend {
  /** The real process id, once the server has sent it. */
  pid = 0;
  readonly #channel: Channel;
  readonly #framer: Framer = new Framer();

  /** Sends the startup message. */
  constructor(socket: string, parameters: { readonly [name: string]: string }, version: number = PROTOCOL_3_0) {
    this.#channel = Channel.connect(socket);
    this.send(message("", version, ...Object.entries(parameters).flat(), ""));
  }

  get isEnded(): boolean {
    return this.#channel.isEnded;
  }

  send(bytes: Buffer): void {
    this.#channel.write(bytes);
  }

  /**
   * Passes messages to `isLast` until it returns true or the backend has exited; then returns null. While nothing
   * arrives, a result of `blocked` ends the call.
   */
  receive<T = never>(isLast: (received: Buffer) => boolean, blocked?: (elapsedMs: number) => T | undefined): T | null {
    return poll<T | null>((elapsedMs) => {
      for (;;) {
        for (let next = this.#framer.next(); next !== null; next = this.#framer.next()) {
          if (typeOf(next) === "K") this.pid = next.readInt32BE(5);
          if (isLast(next)) return null;
        }
        const bytes = this.#channel.read();
        if (bytes === null) break;
        this.#framer.add(bytes);
      }
      if (this.isEnded) return null;
      if (elapsedMs > REPLY_MS_MAX)
        throw new ServerError(`Postgres has not replied for ${REPLY_MS_MAX / 1000} s of real time`, RUN_AGAIN);
      return blocked?.(elapsedMs);
    });
  }

  /** The messages before the next ReadyForQuery. */
  untilReady(): Buffer[] {
    const all: Buffer[] = [];
    this.receive((received) => typeOf(received) === "Z" || all.push(received) < 0);
    return all;
  }

  /** For statements that wait for no lock. Returns the first column. Throws ServerError for any error. */
  query(sql: string, remedy: string = RUN_AGAIN): string[] {
    this.send(message("Q", sql));
    const reply = this.untilReady();
    const error = reply.find((each) => typeOf(each) === "E");
    if (error !== undefined) throw new ServerError(`Postgres reported: ${decoded(fieldOf(error, "M"))}`, remedy);
    if (this.isEnded) throw new ServerError("Postgres has exited", RUN_AGAIN);
    return reply.filter((each) => typeOf(each) === "D").map(firstValue);
  }

  /** Returns when the process has released its locks: Postgres leaves the socket open until it exits. */
  close(): void {
    // CopyFail ends a COPY, and is ignored at any other time.
    this.send(Buffer.concat([message("f", ""), message("X")]));
    this.receive(() => false);
    this.abandon();
  }

  abandon(): void {
    this.#channel.close();
  }
}
