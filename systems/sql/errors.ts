/** Errors that reach a client, with Postgres's SQLSTATE (https://www.postgresql.org/docs/15/errcodes-appendix.html). */

/** The optional fields of an ErrorResponse. `position` is a byte offset in the query, as the parser gives it. */
export type ErrorFields = {
  readonly detail?: string;
  readonly hint?: string;
  /** Context of the error. It names the table and the input line of a failed COPY. */
  readonly where?: string;
  readonly position?: number;
  readonly schema?: string;
  readonly table?: string;
  readonly column?: string;
  readonly constraint?: string;
  /**
   * Name of the function that raises this error in Postgres. It is set only for errors where drivers check it to decide
   * whether to prepare a statement again.
   */
  readonly routine?: string;
};

export function fieldsOfTable({ schema, name }: { readonly schema: string; readonly name: string }): ErrorFields {
  return { schema, table: name };
}

export class SqlError extends Error {
  override readonly name: string = "SqlError";
  /** The five-character SQLSTATE error code. */
  readonly code: string;
  readonly fields: ErrorFields;

  constructor(code: string, message: string, fields: ErrorFields = {}) {
    super(message);
    this.code = code;
    this.fields = fields;
  }
}

/**
 * Thrown for a feature that Postgres may accept but this database does not support. Errors that Postgres itself reports
 * as 0A000 are plain SqlErrors.
 */
export class UnsupportedError extends SqlError {
  readonly feature: string;

  constructor(feature: string) {
    super("0A000", `not supported: ${feature}`);
    this.feature = feature;
  }
}

/** Thrown when a statement exceeds a limit that Postgres does not have, or that is higher in Postgres. */
export class LimitError extends SqlError {
  constructor(message: string, code: "54000" | "54001" = "54000") {
    super(code, message);
  }
}
