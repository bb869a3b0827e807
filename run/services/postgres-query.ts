/** A minimal client for Postgres's simple query protocol, for invariants and setup files. */
import type { Address, Host } from "../../sim/host.ts";
import { exchange } from "./exchange.ts";

/** The first column of every row, as text; or the server's error message. */
export type PostgresAnswer = { readonly values: readonly string[] } | { readonly error: string };

const PROTOCOL_3_0 = 196_608;

export function askPostgres(host: Host, to: Address, sql: string): Promise<PostgresAnswer> {
  const startup = framed("", Buffer.concat([int32(PROTOCOL_3_0), Buffer.from("user\0postgres\0\0")]));
  return exchange(host, to, Buffer.concat([startup, framed("Q", Buffer.from(`${sql}\0`))]), parsePostgresAnswer);
}

/** Undefined until the server is ready for the second time: once after the startup, and once after the query. */
export function parsePostgresAnswer(bytes: Buffer): PostgresAnswer | undefined {
  const values: string[] = [];
  let ready = 0;
  for (let at = 0; at + 5 <= bytes.length; ) {
    const end = at + 1 + Math.max(4, bytes.readInt32BE(at + 1));
    if (end > bytes.length) break;
    const type = String.fromCharCode(bytes[at]!);
    const body = bytes.subarray(at + 5, end);
    if (type === "D" && body.length >= 6) values.push(body.toString("utf8", 6, 6 + Math.max(0, body.readInt32BE(2))));
    if (type === "E") {
      const fields = body.toString().split("\0");
      return { error: fields.find((field) => field.startsWith("M"))?.slice(1) ?? "unknown error" };
    }
    if (type === "Z" && ++ready === 2) return { values };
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
