/**
 * SQLite's result codes, and the error that carries them. Each emulated Node package converts it to its own error type.
 */

const PRIMARY: readonly string[] =
  `OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND
  FULL CANTOPEN PROTOCOL EMPTY SCHEMA TOOBIG CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB`.split(/\s+/);

/** The name suffixes of the extended result codes for each primary code, numbered from 1 (sqlite.org/rescode.html). */
const EXTENDED: { readonly [primary: string]: string } = {
  ERROR: "MISSING_COLLSEQ RETRY SNAPSHOT",
  ABORT: "- ROLLBACK",
  BUSY: "RECOVERY SNAPSHOT TIMEOUT",
  LOCKED: "SHAREDCACHE VTAB",
  READONLY: "RECOVERY CANTLOCK ROLLBACK DBMOVED CANTINIT DIRECTORY",
  IOERR: "READ SHORT_READ WRITE FSYNC DIR_FSYNC TRUNCATE FSTAT UNLOCK RDLOCK DELETE BLOCKED NOMEM ACCESS",
  CORRUPT: "VTAB SEQUENCE INDEX",
  CONSTRAINT: "CHECK COMMITHOOK FOREIGNKEY FUNCTION NOTNULL PRIMARYKEY TRIGGER UNIQUE VTAB ROWID PINNED DATATYPE",
};

/** SQLite's primary result codes by name, such as `{ BUSY: 5 }`. */
export const RESULT_CODES: { readonly [name: string]: number } = Object.fromEntries(
  PRIMARY.map((name, code) => [name, code]),
);

export class SqliteFailure extends Error {
  /** SQLite's extended result code. Its low byte is the primary code. */
  readonly code: number;
  /** SQLite's generic description of this result code (`sqlite3_errstr`), as opposed to the specific message. */
  readonly general: string;

  constructor(code: number, message: string, general: string = message) {
    super(message);
    this.general = general;
    this.code = code;
  }

  /** The name of the primary result code, such as SQLITE_CONSTRAINT. */
  get primaryName(): string {
    return `SQLITE_${PRIMARY[this.code & 0xff]}`;
  }

  /** The name of the extended result code, such as SQLITE_CONSTRAINT_UNIQUE. */
  get extendedName(): string {
    const suffix = EXTENDED[PRIMARY[this.code & 0xff]!]?.split(" ")[(this.code >> 8) - 1];
    return suffix === undefined ? this.primaryName : `${this.primaryName}_${suffix}`;
  }

  get isBusy(): boolean {
    return this.primaryName === "SQLITE_BUSY";
  }

  /** The error formatted as a statement's outcome in a trace. */
  get outcome(): string {
    return `ERROR ${this.primaryName}: ${this.message}`;
  }
}
