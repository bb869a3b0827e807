/** A synchronous connection to the real Postgres server, and to the backend process that serves it. */
import { Channel, poll, ServerError } from "../../kit/channel.ts";
import { decoded, Framer, fieldOf, firstValue, message, PROTOCOL_3_0, typeOf } from "../wire.ts";

export const RUN_AGAIN = "Run the command again. If it fails again, use another engine for this server.";

/** Real-time limit for one reply. It is far above what a test's statement takes, even on a busy machine. */
const REPLY_MS_MAX = 120_000;

export class Backend {
  /** The real process id of the backend, or 0 until the server has sent it. */
  pid = 0;
  readonly #channel: Channel;
  readonly #framer: Framer = new Framer();

  /** Connects to the Unix socket, and sends the startup message. */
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
   * Passes each received message to `isLast` until that returns true or the backend exits, and then returns null. While
   * no message arrives it polls `blocked`, and returns early with its result if there is one.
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

  /** Blocks until the next ReadyForQuery, and returns the messages before it. */
  untilReady(): Buffer[] {
    const all: Buffer[] = [];
    this.receive((received) => typeOf(received) === "Z" || all.push(received) < 0);
    return all;
  }

  /**
   * Runs SQL that cannot wait for a lock, and returns the first column of each row. Throws ServerError for any error.
   */
  query(sql: string, remedy: string = RUN_AGAIN): string[] {
    this.send(message("Q", sql));
    const reply = this.untilReady();
    const error = reply.find((each) => typeOf(each) === "E");
    if (error !== undefined) throw new ServerError(`Postgres reported: ${decoded(fieldOf(error, "M"))}`, remedy);
    if (this.isEnded) throw new ServerError("Postgres has exited", RUN_AGAIN);
    return reply.filter((each) => typeOf(each) === "D").map(firstValue);
  }

  /**
   * Closes the connection, and blocks until the backend has released its locks. This works because Postgres keeps the
   * socket open until the process exits.
   */
  close(): void {
    // Send CopyFail before Terminate to end any COPY in progress. Postgres ignores it otherwise.
    this.send(Buffer.concat([message("f", ""), message("X")]));
    this.receive(() => false);
    this.abandon();
  }

  abandon(): void {
    this.#channel.close();
  }
}
