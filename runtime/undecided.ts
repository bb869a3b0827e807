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

/** The property of a run that the installed Postgres could not serve. */
export const POSTGRES = "postgres";

/** The name under which results record the version of the installed Postgres, among their programs. */
export const POSTGRES_VERSION = "Postgres";

/** The mark, and the message in the trace, of a statement that waits for a lock of the installed Postgres. */
export const LOCK_WAIT = "lock wait";

/** The message in the trace that has the checksum of a reply of the installed Postgres, and its statement. */
export const REPLY = "reply of Postgres";

/**
 * The kind of an observation with which a host says that its data is on the real disk. Its record is the property that
 * is unknown if a fault affects the simulated disk of that host.
 */
export const WITHOUT_DISK = "seedbed.without-disk";
