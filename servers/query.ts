/** The types of the queries that invariants run on servers, and of their results. */
import type { PlainJson } from "../checkers/history.ts";

export type Row = { readonly [column: string]: PlainJson };

/**
 * A query for the documents of `collection` that match `filter`, passed through the aggregation `pipeline`. Both accept
 * `{ $oid }` and `{ $date }` as in Extended JSON.
 */
export type MongodbQuery = {
  readonly collection: string;
  readonly filter?: Row;
  readonly pipeline?: readonly Row[];
};

export type Query = {
  /** A single SQL query. If the invariant has no `holds` function, the query must return no rows. */
  readonly sql?: string;
  /**
   * A MongoDB query, used instead of `sql`. If the invariant has no `holds` function, the query must return no
   * documents.
   */
  readonly mongodb?: MongodbQuery;
  /** A single Redis command, such as `["LRANGE", "invoices", "0", "-1"]`. */
  readonly redis?: readonly string[];
  /** The number of the Redis database. Default: the number in the programs' first Redis URL, or 0. */
  readonly database?: number;
  /**
   * The name of the database to query on an installed Postgres, MySQL or MongoDB. Default: the first database that the
   * programs have used.
   */
  readonly inDatabase?: string;
};

/** The fields of a query that determine which kind of server runs it. */
export const QUERY_FIELDS = ["sql", "mongodb", "redis"] as const;

export type QueryField = (typeof QUERY_FIELDS)[number];

/**
 * The result of an invariant's query. `seen` is the number of rows examined, which distinguishes "no violations" from
 * an empty table.
 */
export type Selected = { readonly rows: readonly Row[]; readonly seen: number } | { readonly error: string };

export type Answer = Selected | { readonly reply: PlainJson; readonly seen: number };

export type Parameter = string | number | boolean | null;

/** The result of a statement that may write. */
export type Executed = { readonly rows: readonly Row[] } | { readonly error: string };

export const ROWS_MAX = 10_000;

export const SQL_EXAMPLE = '{ name: "no negative balance", sql: "SELECT * FROM accounts WHERE balance < 0" }';
