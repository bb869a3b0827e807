/** Manages exclusive access to PGlite's single backend, and runs the server's own bookkeeping queries on it. */
import type { PGlite } from "@electric-sql/pglite";
import { encoded, message, messagesIn, SYNC, typeOf } from "../wire.ts";
import { errorOf } from "./protocol.ts";

const ROLLBACK = message("Q", "ROLLBACK");

export class Backend {
  /**
   * The connection that prepared each statement which the backend may hold, by name. Null means that the statement must
   * be prepared again.
   */
  readonly statementOwners: Map<string, object | null> = new Map();
  readonly #database: PGlite;
  #last: Promise<void> = Promise.resolve();
  /** The number of connections that hold the backend or wait for it. */
  #users = 0;

  constructor(database: PGlite) {
    this.#database = database;
  }

  /** True if a connection waits for the backend. */
  get isContended(): boolean {
    return this.#users > 1;
  }

  /** Waits for exclusive access to the backend, in order of arrival. Resolves to the function that releases it. */
  acquire(): Promise<() => void> {
    this.#users++;
    return new Promise((acquired) => {
      this.#last = this.#last
        .then(() => new Promise<void>((release) => acquired(release)))
        .then(() => void this.#users--);
    });
  }

  /** Sends a protocol message to the backend, and returns the messages of its reply. */
  async execute(message: Buffer): Promise<Buffer[]> {
    // A simple query destroys the unnamed statement.
    if (typeOf(message) === "Q") this.statementOwners.delete("");
    const parts: Buffer[] = [];
    await this.#database.execProtocolRawStream(message, { onRawData: (bytes) => parts.push(Buffer.from(bytes)) });
    return framesOf(Buffer.concat(parts));
  }

  /**
   * Runs SQL, and returns the first column of each row. Throws PostgresError on failure. Call it only outside a
   * client's transaction.
   */
  async query(sql: string): Promise<string[]> {
    const frames = await this.execute(message("Q", encoded(sql)));
    const error = errorOf(frames);
    if (error !== null) throw error;
    const rows = frames.filter((each) => typeOf(each) === "D");
    return rows.map((row) => row.toString("utf8", 11, 11 + Math.max(0, row.readInt32BE(7))));
  }

  async rollBack(): Promise<void> {
    // The first ROLLBACK aborts work that has had no Sync yet. After an error, the backend skips messages up to a Sync,
    // so the second ROLLBACK takes effect instead.
    for (const message of [ROLLBACK, SYNC, ROLLBACK]) await this.execute(message);
  }
}

function framesOf(reply: Buffer): Buffer[] {
  return Array.from(messagesIn(reply), ([, start, end]) => reply.subarray(start - 5, end));
}
