/** PGlite's one backend: exclusive access to it, and the queries that the server runs for its own bookkeeping. */
import type { PGlite } from "@electric-sql/pglite";
import { encoded, message, messagesIn, SYNC, typeOf } from "../wire.ts";
import { errorOf } from "./protocol.ts";

const ROLLBACK = message("Q", "ROLLBACK");

export class Backend {
  /** Who prepared each statement that the backend may have. Null: it has to be prepared again. */
  readonly statementOwners: Map<string, object | null> = new Map();
  readonly #database: PGlite;
  #last: Promise<void> = Promise.resolve();

  constructor(database: PGlite) {
    this.#database = database;
  }

  /** Waits in order of arrival. Resolves to the function that passes the backend on. */
  acquire(): Promise<() => void> {
    return new Promise((acquired) => {
      this.#last = this.#last.then(() => new Promise((release) => acquired(release)));
    });
  }

  /** Returns the messages of the reply. */
  async execute(message: Buffer): Promise<Buffer[]> {
    // A simple query destroys the unnamed statement.
    if (typeOf(message) === "Q") this.statementOwners.delete("");
    const parts: Buffer[] = [];
    await this.#database.execProtocolRawStream(message, { onRawData: (bytes) => parts.push(Buffer.from(bytes)) });
    return framesOf(Buffer.concat(parts));
  }

  /** Only outside of a client's transaction. Returns the first column of each row; throws PostgresError. */
  async query(sql: string): Promise<string[]> {
    const frames = await this.execute(message("Q", encoded(sql)));
    const error = errorOf(frames);
    if (error !== null) throw error;
    const rows = frames.filter((each) => typeOf(each) === "D");
    return rows.map((row) => row.toString("utf8", 11, 11 + Math.max(0, row.readInt32BE(7))));
  }

  async rollBack(): Promise<void> {
    // The first aborts what has had no Sync yet. After an error it is skipped up to a Sync, and the second one counts.
    for (const message of [ROLLBACK, SYNC, ROLLBACK]) await this.execute(message);
  }
}

function framesOf(reply: Buffer): Buffer[] {
  return Array.from(messagesIn(reply), ([, start, end]) => reply.subarray(start - 5, end));
}
