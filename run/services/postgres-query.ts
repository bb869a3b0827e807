/** A minimal client for Postgres's simple query protocol, for invariants and setup files. */
import type { Address, Host } from "../../sim/host.ts";
import { Fields } from "../traffic/postgres.ts";
import { exchange } from "./exchange.ts";

/** The rows of all statements as text, with the columns of the last query; or the server's error message. */
export type PostgresAnswer =
  | { readonly columns: readonly string[]; readonly rows: readonly (readonly (string | null)[])[] }
  | { readonly error: string };

const PROTOCOL_3_0 = 196_608;

export function askPostgres(host: Host, to: Address, sql: string, database?: string): Promise<PostgresAnswer> {
  const named = database === undefined ? "" : `database\0${database}\0`;
  const startup = framed("", Buffer.concat([int32(PROTOCOL_3_0), Buffer.from(`user\0postgres\0${named}\0`)]));
  return exchange(host, to, Buffer.concat([startup, framed("Q", Buffer.from(`${sql}\0`))]), parsePostgresAnswer);
}

/** Undefined until the server is ready for the second time: once after the startup, and once after the query. */
export function parsePostgresAnswer(bytes: Buffer): PostgresAnswer | undefined {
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
    if (type === "Z" && ++ready === 2) return { columns, rows };
    at = end;
  }
  return undefined;
}

function framed(type: string, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
}
