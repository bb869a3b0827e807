/** What episodes need of the database that runs inside a program, which has no connection to decode. */
import { sqliteOn, type Watcher } from "../runtime/guests/sqlite/databases.ts";
import { RESULT_CODES, SqliteFailure } from "../runtime/guests/sqlite/failure.ts";
import type { FileSystem } from "../sim/disk/file-system.ts";
import type { Response } from "./kit/reader.ts";

export type { Connection } from "../runtime/guests/sqlite/connection.ts";
export { isSqliteFile as isEmbeddedFile } from "../runtime/guests/sqlite/images.ts";
export { SqliteStore as EmbeddedStore } from "./sqlite/store.ts";
export { SQLITE_ADVICE as EMBEDDED_ADVICE, sqliteStatement as embeddedStatement } from "./sqlite/statement.ts";
export type { Watcher };

/** Call the result when the boot has ended. */
export function watchEmbedded(files: FileSystem, watcher: Watcher): () => void {
  const disk = Object.assign(sqliteOn(files), { watcher });
  return () => void Object.assign(disk, { databases: null });
}

/** What a statement throws if another connection has the lock. */
export function lockedError(): Error & { readonly outcome: string } {
  return new SqliteFailure(RESULT_CODES["BUSY"]!, "database is locked");
}

export function errorIn(outcome: string): Response["error"] {
  if (!outcome.startsWith("ERROR")) return undefined;
  return outcome.includes("UNIQUE constraint failed") ? "duplicate" : "other";
}
