/** One client's socket as a source of messages and a buffer for replies, with flow control in both directions. */
import type { Connection, ConnectionHandlers } from "../../../sim/host.ts";
import { SqlError } from "../errors.ts";
import { type Message, MessageReader } from "./input.ts";
import { Output } from "./output.ts";

/** While a statement runs, reading from the socket pauses once more than this many unprocessed bytes are buffered. */
const UNREAD_BYTES_MAX = 1 << 20;
/**
 * Buffered replies are written to the socket once they reach this size, without waiting for the end of the statement.
 */
export const BATCH_BYTES = 65_536;

export class Link {
  readonly output: Output = new Output();
  readonly handlers: ConnectionHandlers;
  /** The reason why the connection must be closed, or null while it may continue. */
  ending: SqlError | null = null;
  /** Called once, with the reason, when the connection is marked as ending. */
  onEnding: (reason: SqlError) => void = () => {};
  readonly #connection: Connection;
  readonly #reader = new MessageReader();
  #wake: (() => void) | null = null;
  #isStarved = false;
  #isPaused = false;
  #isFull = false;
  #hasEnded = false;

  constructor(connection: Connection) {
    this.#connection = connection;
    this.handlers = {
      onData: (bytes) => {
        this.#reader.push(bytes);
        if (this.#isStarved) this.#wake?.();
        else if (this.#reader.unread > UNREAD_BYTES_MAX) this.#setPaused(true);
      },
      onDrain: () => {
        this.#isFull = false;
        this.#wake?.();
      },
      onEnd: () => {
        this.#hasEnded = true;
        this.#wake?.();
      },
      onClose: () => this.end(connectionLost()),
    };
  }

  /** Marks the connection as ending, so that `next` and `drained` throw `reason`. Only the first call has an effect. */
  end(reason: SqlError): void {
    if (this.ending !== null) return;
    this.ending = reason;
    this.onEnding(reason);
    this.#wake?.();
  }

  /** Resolves with the client's next message. It flushes buffered replies before it waits for input. */
  async next(hasType: boolean, bytesMax: number): Promise<Message> {
    if (this.output.length >= BATCH_BYTES) this.flush();
    if (this.#isFull) await this.drained();
    for (;;) {
      if (this.ending !== null) throw this.ending;
      const message = this.#reader.take(hasType, bytesMax);
      if (message !== null) return message;
      if (this.#hasEnded) throw connectionLost();
      this.flush();
      this.#setPaused(false);
      this.#isStarved = true;
      await this.#event();
      this.#isStarved = false;
    }
  }

  /**
   * The synchronous fast path of `next`, for messages with a type byte. Returns null if `next` would have to wait,
   * write or throw `ending`.
   */
  poll(bytesMax: number): Message | null {
    const isClear = this.output.length < BATCH_BYTES && !this.#isFull && this.ending === null;
    return isClear ? this.#reader.take(true, bytesMax) : null;
  }

  flush(): void {
    if (this.output.length > 0) this.#isFull = !this.#connection.write(this.output.take());
  }

  /** Resolves once the socket can accept more data. Rejects if the connection is ending. */
  async drained(): Promise<void> {
    while (this.#isFull && this.ending === null) await this.#event();
    if (this.ending !== null) throw this.ending;
  }

  close(): void {
    this.flush();
    this.#connection.close();
  }

  #event(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve));
  }

  #setPaused(isPaused: boolean): void {
    if (isPaused === this.#isPaused) return;
    this.#isPaused = isPaused;
    if (isPaused) this.#connection.pause();
    else this.#connection.resume();
  }
}

function connectionLost(): SqlError {
  return new SqlError("08006", "connection to client lost");
}
