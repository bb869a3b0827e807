/** What a front end publishes with `host.channel`. The guest program forwards it to `node:diagnostics_channel`. */

/** "sql.refused": a statement or a setting that Postgres may have accepted. */
export type RefusedRecord = {
  readonly kind: "unsupported" | "limit";
  /** The feature's name, or the message about the limit. */
  readonly feature: string;
  readonly sql: string;
};

/** "sql.internal": a bug in the front end. The client has received XX000. */
export type InternalRecord = { readonly message: string; readonly stack: string; readonly sql: string };

/** "sql.statement": a statement has ended. The commit of an implicit transaction is reported only if it fails. */
export type StatementRecord = {
  readonly session: number;
  /** The client's "host:port", if it has a socket. */
  readonly client: string | null;
  /** Numbers the transactions of a front end. */
  readonly transaction: number;
  readonly isolation: "read committed" | "repeatable read" | "serializable";
  readonly sql: string;
  readonly parameters: readonly (string | null)[];
  /** The command tag, such as "UPDATE 1"; null after an error. */
  readonly tag: string | null;
  /** The SQLSTATE of the error, or null. */
  readonly code: string | null;
  /** The first rows of the result, as text. */
  readonly rows: readonly (readonly (string | null)[])[];
  /** On the host's monotonic clock. */
  readonly startUs: number;
  readonly endUs: number;
};

// "sql.access" has its type in checkers/lost-updates/record.ts.
export const SQL_CHANNELS = ["sql.access", "sql.refused", "sql.internal", "sql.statement"] as const;
