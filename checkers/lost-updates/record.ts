/**
 * The types of the observations that a SQL server publishes about its clients' reads and writes, under the kind
 * "sql.access".
 */

/** The values of a row as text, by column name. Null is SQL's NULL. */
export type Cells = { readonly [column: string]: string | null };

export type RowAccess = {
  readonly table: string;
  /** Identifies the row in its table, such as "id = 1". */
  readonly row: string;
} & (
  | {
      readonly type: "read";
      /** The columns that the query's result uses. */
      readonly cells: Cells;
    }
  | {
      readonly type: "update";
      /** The old values of the columns that the UPDATE assigns. */
      readonly before: Cells;
      readonly after: Cells;
      /** The columns whose new value the client supplied, meaning that its expression does not depend on the row. */
      readonly supplied: readonly string[];
    }
);

export type Access = {
  /**
   * The transaction's id, unique within one boot of the server. It changes at a rollback to a savepoint, so that undone
   * writes never count as committed.
   */
  readonly transaction: string;
} & (
  | { readonly type: "commit" }
  | (RowAccess & {
      /** The client's "host:port". */
      readonly client: string;
      readonly sql: string;
    })
);

export type AccessRecords = { readonly "sql.access": Access };
