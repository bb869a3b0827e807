/** A minimal client for Postgres's simple query protocol, for invariants and setup files. */
import { decoded, encoded, fieldOf, message, messagesIn, PROTOCOL_3_0 } from "./wire.ts";
import type { Address, Host } from "../../sim/host.ts";
import { Fields } from "./decoder.ts";
import { exchange } from "../kit/exchange.ts";

/** The rows of all statements as text, with the columns of the last query; or the server's error message. */
export type PostgresAnswer =
  | { readonly columns: readonly string[]; readonly rows: readonly (readonly (string | null)[])[] }
  | { readonly error: string };

/** Default: the user `postgres`, and the database that the server chooses. */
export type Login = { readonly user?: string; readonly database?: string; readonly application_name?: string };

/** What the server sends up to one ReadyForQuery. `isIdle`: no transaction is open. */
export type Reply = {
  columns: string[];
  rows: (string | null)[][];
  error?: { code: string; text: string };
  isIdle?: boolean;
};

export function askPostgres(host: Host, to: Address, sql: string, login: Login = {}): Promise<PostgresAnswer> {
  return exchange(host, to, Buffer.concat([startupOf(login), message("Q", encoded(sql))]), parsePostgresAnswer);
}

export function startupOf(login: Login): Buffer {
  return message(
    "",
    PROTOCOL_3_0,
    ...Object.entries({ user: "postgres", ...login })
      .flat()
      .map(encoded),
    "",
  );
}

/** Undefined until the server has been ready after the startup and after the query, or has sent an error. */
export function parsePostgresAnswer(bytes: Buffer): PostgresAnswer | undefined {
  const reply = repliesIn(bytes, 2, true)?.at(-1);
  return reply && (reply.error ? { error: reply.error.text } : { columns: reply.columns, rows: reply.rows });
}

/** Undefined until there are `count` replies, or the session has ended with an error. */
export function repliesIn(bytes: Buffer, count: number = 1, endsAtError: boolean = false): Reply[] | undefined {
  const replies: Reply[] = [];
  let reply: Reply = { columns: [], rows: [] };
  for (const [type, start, end] of messagesIn(bytes)) {
    const body = bytes.subarray(start, end);
    if (type === "T") reply.columns = new Fields(body).columns();
    if (type === "D") reply.rows.push(new Fields(body).row());
    if (type === "E") {
      const field = (code: string): string => decoded(fieldOf(bytes.subarray(start - 5, end), code));
      reply.error = { code: field("C"), text: field("M") || "unknown error" };
      if (endsAtError || field("S") === "FATAL") return [...replies, reply];
    }
    if (type === "Z") {
      if (replies.push({ ...reply, isIdle: String(body) === "I" }) === count) return replies;
      reply = { columns: [], rows: [] };
    }
  }
  return undefined;
}
