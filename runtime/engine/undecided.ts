/**
 * The observation kind with which one of Seedbed's own servers reports that it cannot serve this run. The run stops
 * with the verdict unknown, however its programs handle the error.
 */
export const UNDECIDED = "seedbed.undecided";

export type Undecided = {
  readonly property: string;
  /** Why the run has no verdict. */
  readonly cause: string;
  /** What the user can do to get a verdict. */
  readonly remedy: string;
  /**
   * The virtual time from which the run's checks cannot be trusted. A safety violation before that time still fails the
   * run. If this field is absent, the run is unknown despite any violation.
   */
  readonly sinceUs?: number | undefined;
};

/** Name of the property that is reported as unknown if Seedbed's SQL engine refuses a statement, or fails. */
export const SQL_ENGINE = "sql-engine";

/** Name of the property that is reported as unknown if a program uses a feature of SQLite that is not simulated. */
export const SQLITE = "sqlite";

/** The observation kind for a statement that a guest's SQLite has executed. */
export const SQLITE_STATEMENT = "guest.sqlite";

/** Name of the property that is reported as unknown if the host that emulates outside services cannot serve a call. */
export const OUTSIDE = "outside";

/** Name of the property that is reported as unknown if the installed Postgres or PGlite cannot serve the run. */
export const POSTGRES = "postgres";

/** The kind of observation that PGlite publishes when a request must wait for another connection's transaction. */
export const TRANSACTION_WAITS = "seedbed.transaction-waits";

/** Key prefix in a result's list of programs. A git revision follows it, and the value is that revision's commit. */
export const REVISION = "revision ";

/**
 * Key prefix in a result's list of programs. A Go import path follows it, and the value is the hash of the Go module.
 */
export const GO_PROGRAM = "Go package ";

/** The mark and trace message for a statement that waits for a lock in a real server. */
export const LOCK_WAIT = "lock wait";

/** Prefix of the trace message that records a statement and the checksum of the reply. The server's name follows it. */
export const REPLY_OF = "reply of ";

/**
 * The observation kind with which a host reports that it keeps its data on the real disk. The observation's record
 * names the property that becomes unknown if a fault affects that host's simulated disk.
 */
export const WITHOUT_DISK = "seedbed.without-disk";

/** Prefix of the log line with which the simulator reports that it has delayed a goroutine. */
export const STALL = "a goroutine stalls for";
