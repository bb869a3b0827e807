/** What an invariant asks a server, and the answer. */
import type { PlainJson } from "../checkers/history.ts";

export type Row = { readonly [column: string]: PlainJson };

/** The documents of `collection` that match `filter`, passed through `pipeline`. Both take `{ $oid }` and `{ $date }`. */
export type MongodbQuery = {
  readonly collection: string;
  readonly filter?: Row;
  readonly pipeline?: readonly Row[];
};

export type Query = {
  /** One query. Without `holds`, it must return no rows. */
  readonly sql?: string;
  /** In place of `sql`. Without `holds`, it must return no documents. */
  readonly mongodb?: MongodbQuery;
  /** One command, such as `["LRANGE", "invoices", "0", "-1"]`. */
  readonly redis?: readonly string[];
  /** The Redis database. Default: the one in the programs' first Redis URL, or 0. */
  readonly database?: number;
  /** The database on a real server. Default: the first one that the programs have used. */
  readonly inDatabase?: string;
};

/** The fields of which each goes to one server. */
export const QUERY_FIELDS = ["sql", "mongodb", "redis"] as const;

export type QueryField = (typeof QUERY_FIELDS)[number];

/** A query for violations returns nothing from an empty table either. `seen` counts the rows that it has read. */
export type Selected = { readonly rows: readonly Row[]; readonly seen: number } | { readonly error: string };

export type Answer = Selected | { readonly reply: PlainJson; readonly seen: number };

export type Parameter = string | number | boolean | null;

/** The result of a statement that may write. */
export type Executed = { readonly rows: readonly Row[] } | { readonly error: string };

export const ROWS_MAX = 10_000;

export const SQL_EXAMPLE = '{ name: "no negative balance", sql: "SELECT * FROM accounts WHERE balance < 0" }';
