/**
 * Decodes MySQL's protocol: requests as SQL with the parameters filled in, and replies as texts such as "INSERT 1:
 * {insertId: 2}". The server's greeting is not shown.
 */
import { SQL_ADVICE } from "../kit/advice.ts";
import { EMPTY, HOUSEKEEPING, UNKNOWN } from "../kit/statement.ts";
import { binaryValue, binaryValuesIn, hasBit, INTEGER_BYTES, Reply, type Result, TYPE, valuesIn } from "./reply.ts";
import { mysqlStatement } from "./statement.ts";
import {
  CAPABILITY,
  COMMAND,
  command,
  errorPayload,
  Fields,
  framed,
  LOGIN_HEAD_BYTES,
  loginIn,
  packetIn,
  STATUS,
} from "./wire.ts";
import { CONNECT, PREPARE } from "../postgres/decoder.ts";
import {
  type Decoder,
  type Failure,
  type Parser,
  type Protocol,
  type Request,
  type Response,
  readable,
} from "../kit/reader.ts";
import { shownSql } from "../kit/shown-sql.ts";

type Prepared = { readonly sql: string; readonly parameters: number; types: Buffer; readonly long: Set<number> };

const ROWS_SHOWN = 20;
const COMMANDS: { readonly [command: number]: Request } = {
  [COMMAND.ping]: { text: "PING", statement: () => HOUSEKEEPING },
  // A prepare counts as housekeeping, because the driver's statement cache decides whether it is sent.
  [COMMAND.prepare]: { text: PREPARE, statement: () => HOUSEKEEPING },
  [COMMAND.changeUser]: { text: CONNECT, statement: () => HOUSEKEEPING },
  [COMMAND.resetConnection]: {
    text: "ROLLBACK (reset of the connection)",
    statement: () => ({ ...EMPTY, role: "rollback" }),
  },
};
const ERRORS: { readonly [code: number]: Response["error"] } = {
  1020: "conflict",
  1213: "conflict",
  1062: "duplicate",
};
/** MySQL's error codes for a lock wait timeout (1205) and for a lock that NOWAIT could not take (3572). */
const LOCKED: readonly unknown[] = [1205, 3572];
const ADVICE = { ...SQL_ADVICE, upsert: "ON DUPLICATE KEY UPDATE" };
const FAILURE: Failure = {
  // Send a no-op in place of the statement, because an interrupted statement does not abort a MySQL transaction.
  request: framed([command(COMMAND.query, "DO 0")], 0),
  reply: (received) =>
    packetIn(received) && framed([errorPayload(1317, "70100", "Query execution was interrupted")], 1),
};
const PLACEHOLDER = /'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|\?/gs;
const DATES: readonly number[] = [TYPE.timestamp, TYPE.date, TYPE.datetime];

/** True if the bytes begin with a MySQL client's login packet, or with its request for TLS. */
export function isMysql(bytes: Buffer): boolean {
  const { payload, sequence } = packetIn(bytes) ?? {};
  if (payload === undefined || sequence !== 1 || payload.length < LOGIN_HEAD_BYTES) return false;
  return (payload.readInt32LE(0) & CAPABILITY.protocol41) !== 0 && payload.subarray(9, 28).every((byte) => byte === 0);
}

/** Returns the database named in a MySQL login packet, or "" if the bytes are not a login or name no database. */
export function mysqlDatabaseIn(bytes: Buffer): string {
  try {
    return isMysql(bytes) ? loginIn(packetIn(bytes)!.payload).database : "";
  } catch {
    return "";
  }
}

export function mysql(): Protocol {
  const statements = new Map<number, Prepared>();
  const awaited: { readonly kind: number; readonly sql: string; readonly reply: Reply }[] = [];
  let escapes = true;

  const onRequest = (payload: Buffer, sequence: number): Request | undefined => {
    const isLogin = sequence > 0;
    if (isLogin && payload.length <= LOGIN_HEAD_BYTES) return undefined;
    const kind = isLogin ? COMMAND.changeUser : payload.readUInt8(0);
    const prepared =
      kind >= COMMAND.execute && kind <= COMMAND.close ? statements.get(payload.readUInt32LE(1)) : undefined;
    if (kind === COMMAND.longData) prepared?.long.add(payload.readUInt16LE(5));
    if (kind === COMMAND.quit || kind === COMMAND.close || kind === COMMAND.longData) return undefined;
    const sql = prepared === undefined ? payload.toString("utf8", 1) : bound(prepared, new Fields(payload, 10));
    awaited.push({ kind, sql, reply: new Reply(kind) });
    if (kind === COMMAND.query || prepared !== undefined)
      return { text: sql, statement: () => mysqlStatement(prepared?.sql ?? sql, escapes) };
    const text = kind === COMMAND.initDatabase ? `USE ${sql}` : `(command ${kind})`;
    return COMMANDS[kind] ?? { text, statement: () => UNKNOWN };
  };

  const onResponse = (payload: Buffer, sequence: number): Response | undefined => {
    const isGreeting = sequence === 0 && awaited[0]?.kind === COMMAND.changeUser;
    if (isGreeting || !awaited[0]?.reply.add(payload)) return undefined;
    const { kind, sql, reply } = awaited.shift()!;
    const { prepared, error } = reply.results[0]!;
    if (prepared !== null) statements.set(prepared.id, { ...prepared, sql, types: Buffer.alloc(0), long: new Set() });
    const status = prepared === null ? reply.results.findLast((each) => each.status !== null)?.status : null;
    const code = reply.results.at(-1)!.error?.code;
    const failure = code === undefined ? undefined : (ERRORS[code] ?? "other");
    if (typeof status === "number") escapes = (status & STATUS.noBackslashEscapes) === 0;
    // An error packet has no status flags. Of the errors, only a conflict ends the transaction.
    const isOpen = typeof status === "number" ? (status & STATUS.inTransaction) !== 0 : undefined;
    const facts = {
      isInTransaction: failure === "conflict" ? false : isOpen,
      error: failure,
      ...(LOCKED.includes(code) && { isContended: true }),
    };
    if (kind !== COMMAND.query && kind !== COMMAND.execute && error === null) return { ...facts, text: "ready" };
    const verb = reply.results.length === 1 ? /^\s*(\w*)/.exec(sql)![1]!.toUpperCase() : "";
    return {
      ...facts,
      text: reply.results.map((result) => resultText(result, verb, kind === COMMAND.execute)).join("; "),
    };
  };
  return {
    name: "mysql",
    request: parserOf(onRequest),
    response: parserOf(onResponse),
    failure: FAILURE,
    advice: ADVICE,
  };
}

function parserOf<T>(read: (payload: Buffer, sequence: number) => T | undefined): Parser<T> {
  return (bytes) => {
    const packet = packetIn(bytes);
    return packet && { length: packet.length, value: read(packet.payload, packet.sequence) };
  };
}

function bound(prepared: Prepared, fields: Fields): string {
  const { sql, parameters, long } = prepared;
  if (parameters === 0) return sql;
  const nulls = fields.bytes((parameters + 7) >> 3);
  if (fields.integer(1) === 1) prepared.types = fields.bytes(2 * parameters);
  const values = Array.from({ length: parameters }, (_, i) => {
    const type = prepared.types.readUInt8(2 * i);
    if (long.delete(i)) return "'<long data>'";
    if (hasBit(nulls, i)) return "NULL";
    const text = binaryText(binaryValue(fields, type), type, prepared.types[2 * i + 1]! >= 0x80);
    return type in INTEGER_BYTES || type === TYPE.float || type === TYPE.double
      ? text
      : `'${text.replaceAll("'", "''")}'`;
  });
  return sql.replace(PLACEHOLDER, (found) => (found === "?" ? (values.shift() ?? found) : found));
}

function resultText({ error, columns, rows, affected, insertId }: Result, verb: string, isBinary: boolean): string {
  if (error !== null) return `ERROR ${error.code}: ${error.message}`;
  if (columns.length === 0) {
    if (!/^(?:INSERT|REPLACE|UPDATE|DELETE)$/.test(verb)) return /^(?:COMMIT|ROLLBACK)$/.test(verb) ? verb : "OK";
    return `${verb} ${affected}${insertId === 0 ? "" : `: {insertId: ${insertId}}`}`;
  }
  const texts = rows.slice(0, ROWS_SHOWN).map((row) => {
    const values = isBinary ? binaryValuesIn(row, columns) : valuesIn(row);
    const pairs = columns.map(({ name, type, isUnsigned }, i) => {
      const value = values[i] ?? null;
      return `${name}: ${value && (isBinary ? binaryText(value, type, isUnsigned) : readable(value))}`;
    });
    return `{${pairs.join(", ")}}`;
  });
  return rows.length === 0 ? "no rows" : `${texts.join(", ")}${rows.length > ROWS_SHOWN ? ", …" : ""}`;
}

function binaryText(value: Buffer, type: number, isUnsigned: boolean): string {
  if (type === TYPE.float) return String(Number(value.readFloatLE().toPrecision(7)));
  if (type === TYPE.double) return String(value.readDoubleLE());
  if (INTEGER_BYTES[type] === 8) return String(isUnsigned ? value.readBigUInt64LE() : value.readBigInt64LE());
  if (type in INTEGER_BYTES)
    return String(isUnsigned ? value.readUIntLE(0, value.length) : value.readIntLE(0, value.length));
  if (type !== TYPE.time && !DATES.includes(type)) return readable(value);
  // Pad the value with zeros, because the binary protocol omits trailing date and time fields that are zero.
  const parts = Buffer.concat([value], 12);
  const two = (number: number): string => String(number).padStart(2, "0");
  const clock = (hours: number, at: number): string => {
    const us = parts.readUInt32LE(at + 2);
    return `${two(hours)}:${two(parts[at]!)}:${two(parts[at + 1]!)}${us === 0 ? "" : `.${String(us).padStart(6, "0")}`}`;
  };
  if (type === TYPE.time) return `${parts[0] ? "-" : ""}${clock(24 * parts.readUInt32LE(1) + parts[5]!, 6)}`;
  const date = `${String(parts.readUInt16LE(0)).padStart(4, "0")}-${two(parts[2]!)}-${two(parts[3]!)}`;
  return type === TYPE.date ? date : `${date} ${clock(parts[4]!, 5)}`;
}

export const DECODER: Decoder = {
  open: (sent) => (isMysql(sent) ? mysql() : null),
  shown: shownSql(mysqlStatement, [CONNECT, PREPARE, "PING"]),
};
