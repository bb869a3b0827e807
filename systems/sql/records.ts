/**
 * The records that a SQL front end publishes with `host.channel`. The guest program forwards them to
 * `node:diagnostics_channel`.
 */

/**
 * The record on the channel "sql.refused": the front end rejected a statement or a setting that Postgres might have
 * accepted.
 */
export type RefusedRecord = {
  readonly kind: "unsupported" | "limit";
  /** The name of the unsupported feature, or the error message for an exceeded limit. */
  readonly feature: string;
  readonly sql: string;
};

/**
 * The record on the channel "sql.internal": a statement hit a bug in the front end. The client receives the SQLSTATE
 * XX000.
 */
export type InternalRecord = { readonly message: string; readonly stack: string; readonly sql: string };

/**
 * The record on the channel "sql.statement": a statement has finished. The commit of an implicit transaction is
 * reported only if it fails.
 */
export type StatementRecord = {
  readonly session: number;
  /** The client's address as "host:port", or null if the session has no socket. */
  readonly client: string | null;
  /** The number of the statement's transaction, unique within this front end. */
  readonly transaction: number;
  readonly isolation: "read committed" | "repeatable read" | "serializable";
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** The command tag, such as "UPDATE 1"; null after an error. */
  readonly tag: string | null;
  /** The SQLSTATE of the statement's error, or null if it succeeded. */
  readonly code: string | null;
  /** The first few rows of the result, with each value as text. */
  readonly rows: readonly (readonly (string | null)[])[];
  /** The statement's start time in microseconds, on the host's monotonic clock. */
  readonly startUs: number;
  readonly endUs: number;
};

// The record type of "sql.access" is declared in checkers/lost-updates/record.ts.
export const SQL_CHANNELS = ["sql.access", "sql.refused", "sql.internal", "sql.statement"] as const;
