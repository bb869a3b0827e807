/** A minimal client for Postgres's simple query protocol, for invariants and setup files. */
import { encoded, message, PROTOCOL_3_0 } from "./wire.ts";
import type { Address, Host } from "../../sim/host.ts";
import { Fields } from "./decoder.ts";
import { exchange } from "../kit/exchange.ts";

/** The rows of all statements as text, with the columns of the last query; or the server's error message. */
export type PostgresAnswer =
  | { readonly columns: readonly string[]; readonly rows: readonly (readonly (string | null)[])[] }
  | { readonly error: string };

/** Default: the user `postgres`, and the database that the server chooses. */
export type Login = { readonly user?: string; readonly database?: string };

/** `sql` is the text of one query, or the messages of several. */
export function askPostgres(
  host: Host,
  to: Address,
  sql: string | readonly Buffer[],
  { user = "postgres", database }: Login = {},
): Promise<PostgresAnswer> {
  const parameters = ["user", user, ...(database === undefined ? [] : ["database", database]), ""];
  const startup = message("", PROTOCOL_3_0, ...parameters.map(encoded));
  const queries = typeof sql === "string" ? [message("Q", encoded(sql))] : sql;
  return exchange(host, to, Buffer.concat([startup, ...queries]), (bytes) =>
    parsePostgresAnswer(bytes, queries.length),
  );
}

/** Undefined until the server has been ready after the startup, and after each query. */
export function parsePostgresAnswer(bytes: Buffer, queries: number = 1): PostgresAnswer | undefined {
  const rows: (string | null)[][] = [];
  let columns: string[] = [];
  let ready = 0;
  for (let at = 0; at + 5 <= bytes.length; ) {
    const end = at + 1 + Math.max(4, bytes.readInt32BE(at + 1));
    if (end > bytes.length) break;
    const type = String.fromCharCode(bytes[at]!);
    const body = bytes.subarray(at + 5, end);
    if (type === "T") columns = new Fields(body).columns();
    if (type === "D") rows.push(new Fields(body).row());
    if (type === "E") {
      const fields = body.toString().split("\0");
      return { error: fields.find((field) => field.startsWith("M"))?.slice(1) ?? "unknown error" };
    }
    if (type === "Z" && ++ready > queries) return { columns, rows };
    at = end;
  }
  return undefined;
}
