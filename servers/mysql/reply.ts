/**
 * Parses a MySQL server's reply to one command, and the values in it. The parsers throw RangeError for invalid bytes.
 */
import { COMMAND, Fields, STATUS } from "./wire.ts";

export type Column = {
  readonly schema: string;
  readonly name: string;
  readonly type: number;
  readonly isUnsigned: boolean;
  /** True if the column's character set is `binary`. This is also the case for numbers and times. */
  readonly isBinary: boolean;
  readonly isJson: boolean;
};

/** The result of one SQL statement. */
export type Result = {
  readonly payloads: Buffer[];
  readonly columns: Column[];
  readonly rows: Buffer[];
  affected: number;
  insertId: number;
  /** The server's status flags, or null after an error. */
  status: number | null;
  error: { readonly code: number; readonly message: string } | null;
  prepared: { readonly id: number; readonly parameters: number } | null;
};

export const TYPE = {
  float: 4,
  double: 5,
  null: 6,
  timestamp: 7,
  date: 10,
  time: 11,
  datetime: 12,
  json: 245,
  decimal: 246,
} as const;
/** The size in bytes of each integer type in the binary protocol, by type code. */
export const INTEGER_BYTES: { readonly [type: number]: number } = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 };
const OTHER_BYTES: { readonly [type: number]: number } = { [TYPE.float]: 4, [TYPE.double]: 8, [TYPE.null]: 0 };
const BINARY_COLLATION = 63;
const UNSIGNED = 32;
const NULL = 0xfb;

export class Reply {
  readonly results: Result[] = [];
  readonly #command: number;
  /** The number of EOF packets that the current result still needs. */
  #ends = 0;

  constructor(command: number) {
    this.#command = command;
  }

  /** Adds the next packet of the reply. Returns true if the reply is then complete. */
  add(payload: Buffer): boolean {
    const isFirst = this.#ends === 0;
    if (isFirst) {
      const lists = { payloads: [], columns: [], rows: [] };
      this.results.push({ ...lists, affected: 0, insertId: 0, status: null, error: null, prepared: null });
    }
    const result = this.results.at(-1)!;
    result.payloads.push(payload);
    const fields = new Fields(payload, 1);
    if (payload[0] === 0xff) {
      result.error = { code: fields.integer(2), message: payload.toString("utf8", 3).replace(/^#\w{5}/, "") };
      return true;
    }
    if (payload[0] === 0xfe && payload.length < 9) {
      if (!isFirst && --this.#ends > 0) return false;
      result.status = payload.readUInt16LE(3);
    } else if (!isFirst) {
      if (result.prepared !== null) return false;
      if (this.#ends === 2) result.columns.push(columnIn(payload));
      else result.rows.push(payload);
      return false;
    } else if (payload[0] !== 0) {
      this.#ends = 2;
      return false;
    } else if (this.#command === COMMAND.prepare) {
      const id = fields.integer(4);
      const columns = fields.integer(2);
      const parameters = fields.integer(2);
      result.prepared = { id, parameters };
      this.#ends = Math.sign(columns) + Math.sign(parameters);
      return this.#ends === 0;
    } else [result.affected, result.insertId, result.status] = [fields.count(), fields.count(), fields.integer(2)];
    return result.prepared !== null || !(result.status & STATUS.moreResults);
  }
}

function columnIn(payload: Buffer): Column {
  const fields = new Fields(payload);
  const [, schema, , , name] = Array.from({ length: 5 }, () => fields.string().toString());
  // Read the fixed-size fields from the end of the packet, because MariaDB may insert extra metadata after the names.
  const tail = payload.subarray(-12);
  const isBinary = tail.readUInt16LE(0) === BINARY_COLLATION;
  const isUnsigned = (tail.readUInt16LE(7) & UNSIGNED) !== 0;
  const isJson = tail[6] === TYPE.json || payload.subarray(-19, -13).toString("latin1") === "\x01\x04json";
  return { schema: schema!, name: name!, type: tail[6]!, isUnsigned, isBinary, isJson };
}

/** Returns the column values of a result row in MySQL's text protocol. SQL NULL becomes null. */
export function valuesIn(row: Buffer): (Buffer | null)[] {
  const values: (Buffer | null)[] = [];
  for (const fields = new Fields(row); fields.at < row.length; ) {
    const isNull = row[fields.at] === NULL;
    if (isNull) fields.at++;
    values.push(isNull ? null : fields.string());
  }
  return values;
}

/** Returns the values of a row in the binary protocol, which the results of prepared statements use. */
export function binaryValuesIn(row: Buffer, columns: readonly Column[]): (Buffer | null)[] {
  const fields = new Fields(row, 1);
  const nulls = fields.bytes((columns.length + 9) >> 3);
  return columns.map(({ type }, i) => (hasBit(nulls, i + 2) ? null : binaryValue(fields, type)));
}

export function binaryValue(fields: Fields, type: number): Buffer {
  const size = INTEGER_BYTES[type] ?? OTHER_BYTES[type];
  return size === undefined ? fields.string() : fields.bytes(size);
}

export function hasBit(bitmap: Buffer, i: number): boolean {
  return (bitmap[i >> 3]! & (1 << (i & 7))) !== 0;
}

/**
 * Returns a copy of the row with NULL in the chosen columns, which must have time types. `isBinary` is true for a row
 * of the binary protocol.
 */
export function withNulls(
  row: Buffer,
  columns: readonly Column[],
  chosen: readonly boolean[],
  isBinary: boolean,
): Buffer {
  const copy = Buffer.from(row);
  const parts: Buffer[] = [];
  let from = 0;
  for (const [i, value] of (isBinary ? binaryValuesIn(copy, columns) : valuesIn(copy)).entries()) {
    if (value === null || !chosen[i]) continue;
    const start = value.byteOffset - copy.byteOffset;
    // Also drop the value's length prefix, which for a time is always one byte.
    parts.push(copy.subarray(from, start - 1), Buffer.from(isBinary ? [] : [NULL]));
    from = start + value.length;
    if (isBinary) copy[1 + ((i + 2) >> 3)]! |= 1 << ((i + 2) & 7);
  }
  return Buffer.concat([...parts, copy.subarray(from)]);
}
