/**
 * The kind of an observation with which one of Seedbed's own servers says that it cannot serve this run. The run stops
 * and is unknown, whatever its programs make of the error.
 */
export const UNDECIDED = "seedbed.undecided";

export type Undecided = {
  readonly property: string;
  /** What happened. */
  readonly cause: string;
  /** What the user can do about it. */
  readonly remedy: string;
};

/** The property of a run in which Seedbed's SQL engine refused a statement, or failed. */
export const SQL_ENGINE = "sql-engine";

/** The property of a run in which a program used a feature of SQLite that is not simulated. */
export const SQLITE = "sqlite";

/** The kind of the observations of the statements that SQLite has executed. */
export const SQLITE_STATEMENT = "guest.sqlite";

/** The property of a run with a call that the host of outside services cannot answer. */
export const OUTSIDE = "outside";

/** The property of a run that the installed Postgres could not serve. */
export const POSTGRES = "postgres";

/** With a git revision: the name under which results record its commit, among their programs. */
export const REVISION = "revision ";

/** With a package's import path: the name under which results record the hash of a Go module. */
export const GO_PROGRAM = "Go package ";

/** The mark, and the message in the trace, of a statement that waits for a lock of a real server. */
export const LOCK_WAIT = "lock wait";

/** With a server's name: the message in the trace that has the checksum of its reply, and the statement. */
export const REPLY_OF = "reply of ";

/**
 * The kind of an observation with which a host says that its data is on the real disk. Its record is the property that
 * is unknown if a fault affects the simulated disk of that host.
 */
export const WITHOUT_DISK = "seedbed.without-disk";

/** Begins the log line with which the simulator notes that it has held up a goroutine. */
export const STALL = "a goroutine stalls for";
