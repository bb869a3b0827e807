/** A minimal client for Postgres, for invariants, setup files and the SQL of flows. */
import { decoded, encoded, fieldOf, message, messagesIn, PROTOCOL_3_0, SYNC } from "./wire.ts";
import type { Address, Host } from "../../sim/host.ts";
import { Fields } from "./decoder.ts";
import { exchange } from "../kit/exchange.ts";
import type { Executed, Parameter } from "../query.ts";

/** The rows of all statements as text, with the columns of the last query; or the server's error message. */
export type PostgresAnswer =
  | { readonly columns: readonly string[]; readonly rows: readonly (readonly (string | null)[])[] }
  | { readonly error: string };

/** The parameters of a Postgres login. By default the user is `postgres`, and the server chooses the database. */
export type Login = { readonly user?: string; readonly database?: string; readonly application_name?: string };

/** The contents of the server's messages up to one ReadyForQuery. `isIdle` is true if no transaction is open. */
export type Reply = {
  columns: string[];
  rows: (string | null)[][];
  error?: { code: string; text: string };
  isIdle?: boolean;
};

const BOOLEAN = 16;
/** The type ids of smallint, integer, json and jsonb, whose values are parsed as JSON. */
const JSON_TYPES = [21, 23, 114, 3802];

export function askPostgres(host: Host, to: Address, sql: string, login: Login = {}): Promise<PostgresAnswer> {
  return exchange(host, to, Buffer.concat([startupOf(login), message("Q", encoded(sql))]), parsePostgresAnswer);
}

/**
 * Runs one statement with bound parameters. In the returned rows, booleans, JSON and integers of up to 32 bits are
 * parsed, and all other values are strings.
 */
export function execute(host: Host, to: Address, sql: string, params: readonly Parameter[]): Promise<Executed> {
  const none = Buffer.alloc(2);
  const values = params.flatMap((each) =>
    each === null ? -1 : [Buffer.byteLength(`${each}`), Buffer.from(`${each}`)],
  );
  // `params.length` is written as four bytes, which Bind reads as two 16-bit counts: zero format codes, and the number
  // of parameters.
  const bound = [message("P", "", encoded(sql), none), message("B", "", "", params.length, ...values, none)];
  const request = Buffer.concat([startupOf({}), ...bound, message("D", "P"), message("E", "", 0), SYNC]);
  return exchange<Executed>(host, to, request, (bytes) => {
    const answer = parsePostgresAnswer(bytes);
    if (answer === undefined || "error" in answer) return answer;
    let at = ([...messagesIn(bytes)].find(([type]) => type === "T")?.[1] ?? 0) + 2;
    // In a RowDescription, 18 bytes follow each column's name. The type id starts at the seventh of them.
    const types = answer.columns.map(() => bytes.readInt32BE((at = bytes.indexOf(0, at) + 19) - 12));
    const entryOf = (text: string | null, i: number): unknown[] => [
      answer.columns[i],
      text && (types[i] === BOOLEAN ? text === "t" : JSON_TYPES.includes(types[i]!) ? JSON.parse(text) : text),
    ];
    return { rows: answer.rows.map((row) => Object.fromEntries(row.map(entryOf))) };
  });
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

/**
 * Parses the replies to a startup message and one query. Returns undefined until both are complete, or an error has
 * arrived.
 */
export function parsePostgresAnswer(bytes: Buffer): PostgresAnswer | undefined {
  const reply = repliesIn(bytes, 2, true)?.at(-1);
  return reply && (reply.error ? { error: reply.error.text } : { columns: reply.columns, rows: reply.rows });
}

/**
 * Parses `count` replies, or fewer if a fatal error arrives (any error, with `endsAtError`). Returns undefined while
 * they are incomplete.
 */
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
