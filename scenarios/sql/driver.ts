/** What the workloads need of a Postgres client. Values are in their text form. */

export type Row = { readonly [column: string]: string | null };
export type Parameter = string | number;

/** The answer to the last statement of a query. `code` is an SQLSTATE, or null on success. */
export type Reply = {
  readonly rows: readonly Row[];
  /** The first word of the command tag. */
  readonly command: string;
  readonly count: number;
  readonly code: string | null;
  readonly message: string;
};

export type Connection = {
  /** Never rejects. A query with values runs as a named statement, one without them by the simple protocol. */
  query(text: string, values: readonly Parameter[]): Promise<Reply>;
  /** Sends a cancel request over another connection. */
  cancel(): void;
  close(): void;
};

/** Starts to connect to the front end on a host. */
export type Driver = (server: string) => Connection;

export const PORT = 5432;
export const EMPTY: Reply = { rows: [], command: "", count: 0, code: null, message: "" };
export const LOST: Reply = { ...EMPTY, code: "08006", message: "the connection is lost" };
