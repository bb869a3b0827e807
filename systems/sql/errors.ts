/** Errors that reach a client, with Postgres's SQLSTATE (https://www.postgresql.org/docs/15/errcodes-appendix.html). */

/** The optional fields of an ErrorResponse. `position` is a byte offset in the query, as the parser gives it. */
export type ErrorFields = {
  readonly detail?: string;
  readonly hint?: string;
  /** The line of a COPY. */
  readonly where?: string;
  readonly position?: number;
  readonly schema?: string;
  readonly table?: string;
  readonly column?: string;
  readonly constraint?: string;
  /** The function of Postgres that raises the error. It is set where drivers use it to prepare a statement again. */
  readonly routine?: string;
};

export function fieldsOfTable({ schema, name }: { readonly schema: string; readonly name: string }): ErrorFields {
  return { schema, table: name };
}

export class SqlError extends Error {
  override readonly name: string = "SqlError";
  /** The SQLSTATE. */
  readonly code: string;
  readonly fields: ErrorFields;

  constructor(code: string, message: string, fields: ErrorFields = {}) {
    super(message);
    this.code = code;
    this.fields = fields;
  }
}

/** A refusal of something that Postgres may accept. Postgres's own 0A000 errors are plain SqlErrors. */
export class UnsupportedError extends SqlError {
  readonly feature: string;

  constructor(feature: string) {
    super("0A000", `not supported: ${feature}`);
    this.feature = feature;
  }
}

/** A limit that Postgres does not have, or has at a larger size. */
export class LimitError extends SqlError {
  constructor(message: string, code: "54000" | "54001" = "54000") {
    super(code, message);
  }
}
