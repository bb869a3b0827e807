/** What a SQL server observes of its clients' reads and writes, under the kind "sql.access". */

/** Values as text, by column. */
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
      /** The assigned columns. */
      readonly before: Cells;
      readonly after: Cells;
      /** Those whose new value the client has supplied: its expression does not use the row. */
      readonly supplied: readonly string[];
    }
);

export type Access = {
  /** Unique in one boot. It changes at a rollback to a savepoint, so that undone writes never count as committed. */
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
