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

/** Default: the user `postgres`, and the database that the server chooses. */
export type Login = { readonly user?: string; readonly database?: string; readonly application_name?: string };

/** What the server sends up to one ReadyForQuery. `isIdle`: no transaction is open. */
export type Reply = {
  columns: string[];
  rows: (string | null)[][];
  error?: { code: string; text: string };
  isIdle?: boolean;
};

const BOOLEAN = 16;
/** smallint, integer, json and jsonb. */
const JSON_TYPES = [21, 23, 114, 3802];

export function askPostgres(host: Host, to: Address, sql: string, login: Login = {}): Promise<PostgresAnswer> {
  return exchange(host, to, Buffer.concat([startupOf(login), message("Q", encoded(sql))]), parsePostgresAnswer);
}

/** Its rows hold booleans, JSON and integers of up to 32 bits as such, and all else as text. */
export function execute(host: Host, to: Address, sql: string, params: readonly Parameter[]): Promise<Executed> {
  const none = Buffer.alloc(2);
  const values = params.flatMap((each) =>
    each === null ? -1 : [Buffer.byteLength(`${each}`), Buffer.from(`${each}`)],
  );
  // The number's first two bytes are the count of format codes.
  const bound = [message("P", "", encoded(sql), none), message("B", "", "", params.length, ...values, none)];
  const request = Buffer.concat([startupOf({}), ...bound, message("D", "P"), message("E", "", 0), SYNC]);
  return exchange<Executed>(host, to, request, (bytes) => {
    const answer = parsePostgresAnswer(bytes);
    if (answer === undefined || "error" in answer) return answer;
    let at = ([...messagesIn(bytes)].find(([type]) => type === "T")?.[1] ?? 0) + 2;
    // In a RowDescription, 18 bytes follow each name. The type is at the seventh.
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
