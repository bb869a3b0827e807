/** An error of SQLite. Each interface turns it into its own kind of error. */

const PRIMARY: readonly string[] =
  `OK ERROR INTERNAL PERM ABORT BUSY LOCKED NOMEM READONLY INTERRUPT IOERR CORRUPT NOTFOUND
  FULL CANTOPEN PROTOCOL EMPTY SCHEMA TOOBIG CONSTRAINT MISMATCH MISUSE NOLFS AUTH FORMAT RANGE NOTADB`.split(/\s+/);

/** By primary code, from the extended number 1 on (sqlite.org/rescode.html). */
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

/** Such as `{ BUSY: 5 }`. */
export const RESULT_CODES: { readonly [name: string]: number } = Object.fromEntries(
  PRIMARY.map((name, code) => [name, code]),
);

export class SqliteFailure extends Error {
  /** The extended result code. */
  readonly code: number;
  /** What SQLite says of any error with this code. */
  readonly general: string;

  constructor(code: number, message: string, general: string = message) {
    super(message);
    this.general = general;
    this.code = code;
  }

  /** Such as SQLITE_CONSTRAINT. */
  get primaryName(): string {
    return `SQLITE_${PRIMARY[this.code & 0xff]}`;
  }

  /** Such as SQLITE_CONSTRAINT_UNIQUE. */
  get extendedName(): string {
    const suffix = EXTENDED[PRIMARY[this.code & 0xff]!]?.split(" ")[(this.code >> 8) - 1];
    return suffix === undefined ? this.primaryName : `${this.primaryName}_${suffix}`;
  }

  get isBusy(): boolean {
    return this.primaryName === "SQLITE_BUSY";
  }

  /** As traces show it. */
  get outcome(): string {
    return `ERROR ${this.primaryName}: ${this.message}`;
  }
}
