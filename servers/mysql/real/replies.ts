/**
 * Builds the packets sent to MySQL clients: Seedbed's own errors, and the real server's packets with nondeterministic
 * values removed.
 */
import { type Result, TYPE, withNulls } from "../reply.ts";
import { CAPABILITY, errorPayload, Fields } from "../wire.ts";
import { originalName, type Statement } from "./statement.ts";

export const ERRORS: {
  readonly [name in "connections" | "handshake" | "interrupted" | "timeout" | "deadlock"]: Buffer;
} = {
  connections: errorPayload(1040, "08004", "Too many connections"),
  handshake: errorPayload(1043, "08S01", "Bad handshake"),
  interrupted: errorPayload(1317, "70100", "Query execution was interrupted"),
  timeout: errorPayload(1205, "HY000", "Lock wait timeout exceeded; try restarting transaction"),
  deadlock: errorPayload(1213, "40001", "Deadlock found when trying to get lock; try restarting transaction"),
};

/**
 * The capability flags that are forwarded between a client and the real server. The mask excludes, among others,
 * compression, local files, connection and query attributes, and replies without EOF packets.
 */
export const PASSED_FLAGS = 0x8f_a74f;
/** The only MariaDB capability that is forwarded: extended metadata, which distinguishes JSON columns from text. */
export const PASSED_MARIADB_FLAGS = 8;
/** Matches the catalogue columns whose values come from the real clock or the file system. */
const REAL_TIMES = /^(?:(?:create|update|check)_time|created|modified|last_altered)$/i;

/**
 * Returns the real server's greeting with only the forwarded capabilities, and with a fixed challenge, since any
 * password is accepted.
 */
export function greetingOf(real: Buffer, offersTls: boolean = true): Buffer {
  const greeting = Buffer.from(real);
  const at = greeting.indexOf(0) + 5;
  const flags =
    ((greeting.readUInt16LE(at + 9) | (greeting.readUInt16LE(at + 14) << 16)) & PASSED_FLAGS) |
    (offersTls ? CAPABILITY.tls : 0);
  greeting.fill("s", at, at + 8);
  greeting.writeUInt16LE(flags & 0xffff, at + 9);
  greeting.writeUInt16LE(flags >> 16, at + 14);
  greeting.writeUInt32LE(greeting.readUInt32LE(at + 23) & PASSED_MARIADB_FLAGS, at + 23);
  return Buffer.concat([greeting.subarray(0, at + 27), Buffer.from(`${"s".repeat(12)}\0mysql_native_password\0`)]);
}

/**
 * Returns a result's packets as the client should see them: with the column names of the original statement, and with
 * NULL for real timestamps from the catalogue. `isBinary` is true for the result of a prepared statement.
 */
export function shown({ payloads, columns, rows }: Result, statement: Statement, isBinary: boolean): Buffer[] {
  const isOfCatalogue = /information_schema/i.test(statement.text) || /^\s*show\b/.test(statement.code);
  const chosen = columns.map(
    ({ schema, name, type }) =>
      isOfCatalogue &&
      /^(?:information_schema|mysql|)$/.test(schema) &&
      (type === TYPE.datetime || type === TYPE.timestamp) &&
      REAL_TIMES.test(name),
  );
  const firstRow = columns.length + 2;
  const hasTimes = chosen.includes(true);
  const isRewritten = statement.rewritten !== statement.text;
  return payloads.map((payload, i) => {
    if (isRewritten && i >= 1 && i <= columns.length) return renamed(payload, statement);
    return hasTimes && i >= firstRow && i < firstRow + rows.length
      ? withNulls(payload, columns, chosen, isBinary)
      : payload;
  });
}

function renamed(column: Buffer, statement: Statement): Buffer {
  const fields = new Fields(column);
  for (let i = 0; i < 4; i++) fields.string();
  const start = fields.at;
  const name = Buffer.from(originalName(fields.string().toString("latin1"), statement), "latin1");
  const length = Buffer.from(name.length < 0xfb ? [name.length] : [0xfc, name.length, name.length >> 8]);
  return Buffer.concat([column.subarray(0, start), length, name, column.subarray(fields.at)]);
}
