/** The interface of a Postgres client, as the SQL workloads use it. Values are in Postgres's text format. */

export type Row = { readonly [column: string]: string | null };
export type Parameter = string | number;

/** The server's reply to the last statement of a query. `code` is the SQLSTATE of an error, or null on success. */
export type Reply = {
  readonly rows: readonly Row[];
  /** The first word of the Postgres command tag, such as INSERT or COMMIT. */
  readonly command: string;
  readonly count: number;
  readonly code: string | null;
  readonly message: string;
};

export type Connection = {
  /**
   * Sends a query, and never rejects: an error is returned in the reply. A query with values runs as a named prepared
   * statement, and a query without values uses the simple query protocol.
   */
  query(text: string, values: readonly Parameter[]): Promise<Reply>;
  /** Asks the server to cancel the running query, with a cancel request on a separate connection. */
  cancel(): void;
  close(): void;
};

/**
 * Opens a connection to the SQL front end on the host `server`. Returns at once, without waiting for the connection.
 */
export type Driver = (server: string) => Connection;

export const PORT = 5432;
export const EMPTY: Reply = { rows: [], command: "", count: 0, code: null, message: "" };
export const LOST: Reply = { ...EMPTY, code: "08006", message: "the connection is lost" };
