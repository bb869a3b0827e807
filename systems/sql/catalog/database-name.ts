/**
 * A store holds one database, which takes the name of the first session that creates or uses a table. Sessions with any
 * other name are refused, so that a client of "shop_test" cannot change the tables of "shop".
 */
import { bytesOfText, textOfBytes } from "../../kit/byte-string.ts";
import { AmbiguousCommitError, type TransactionClient, TransactionRetryError } from "../../transactions/index.ts";
import { SqlError } from "../errors.ts";
import { DATABASE_NAME } from "../storage/keys.ts";

/** The database name that one session has requested. Its methods reject with SQLSTATE 3D000 if the store's differs. */
export class DatabaseName {
  readonly #db: TransactionClient;
  readonly #name: string;
  #isConfirmed = false;

  constructor(db: TransactionClient, name: string) {
    this.#db = db;
    this.#name = name;
  }

  /** Rejects if the store has another database name. Does nothing if the store has no name yet. */
  async check(): Promise<void> {
    if (!this.#isConfirmed) this.#compare(await this.#db.run((txn) => txn.get(DATABASE_NAME)));
  }

  /** Like `check`, but gives this name to a store that has none. A rollback of the session does not undo that. */
  async claim(): Promise<void> {
    if (this.#isConfirmed) return;
    const own = bytesOfText(this.#name);
    const stored = await this.#db
      .run((txn) => txn.update(DATABASE_NAME, (name) => name ?? own))
      .catch((error: unknown) => {
        // Report an ambiguous commit as a retryable error. Only this internal write has an unknown outcome, and the
        // client's own transaction does not.
        throw error instanceof AmbiguousCommitError ? new TransactionRetryError("unavailable") : error;
      });
    this.#compare(stored);
  }

  #compare(stored: string | null): void {
    if (stored === null) return;
    const name = textOfBytes(stored);
    if (name !== this.#name)
      throw new SqlError("3D000", `database "${this.#name}" does not exist`, {
        hint: `This server has only the database "${name}". Connect to it, or start another server for "${this.#name}". ALTER DATABASE can rename it.`,
      });
    this.#isConfirmed = true;
  }
}
