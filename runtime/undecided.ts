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
