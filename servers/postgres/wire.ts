/**
 * Parses and encodes messages of the Postgres protocol. Text is read and written as Latin-1, which preserves the bytes
 * of any encoding.
 */

export const PROTOCOL_3_0 = 196_608;
export const STARTUP_BYTES_MAX = 10_000;
/** The types of the messages of the extended protocol, whose replies the client requests with Sync or Flush. */
export const EXTENDED = "PBDEC";
export const SYNC: Buffer = message("S");
export const FLUSH: Buffer = message("H");

/** Encodes a protocol message. Each string is NUL-terminated, and each number is written as a 32-bit integer. */
export function message(type: string, ...parts: readonly (string | number | Buffer)[]): Buffer {
  const bytes = Buffer.concat([Buffer.from(`${type}\0\0\0\0`, "latin1"), ...parts.map(bytesOf)]);
  bytes.writeInt32BE(bytes.length - type.length, type.length);
  return bytes;
}

/**
 * Returns the messages that run a statement of Seedbed's own in a client's session. They leave the unnamed statement
 * and portal alone. An error skips the closing messages at the end, so the same ones also come first.
 */
export function executing(sql: string): Buffer[] {
  const name = "seedbed";
  const closing = ["P", "S"].map((kind) => message("C", kind + name));
  const running = [message("P", name, sql, Buffer.alloc(2)), message("B", name, name, Buffer.alloc(6))];
  return [...closing, ...running, message("E", name, 0), ...closing];
}

function bytesOf(part: string | number | Buffer): Buffer {
  if (typeof part !== "number") return typeof part === "string" ? Buffer.from(`${part}\0`, "latin1") : part;
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(part);
  return bytes;
}

export function typeOf(bytes: Buffer): string {
  return String.fromCharCode(bytes[0]!);
}

/**
 * Returns up to `count` NUL-terminated strings, starting at `offset`. The default offset is the start of a typed
 * message's body.
 */
export function textsOf(bytes: Buffer, count: number = Infinity, offset: number = 5): string[] {
  const texts: string[] = [];
  for (let at = offset, end = bytes.indexOf(0, at); end >= 0 && texts.length < count; end = bytes.indexOf(0, at)) {
    texts.push(bytes.toString("latin1", at, end));
    at = end + 1;
  }
  return texts;
}

/**
 * Returns a field of an error or notice message, or "" if it is absent. For example, the code "C" selects the SQLSTATE.
 */
export function fieldOf(bytes: Buffer, code: string): string {
  return (
    textsOf(bytes)
      .find((field) => field[0] === code)
      ?.slice(1) ?? ""
  );
}

export function withFields(bytes: Buffer, changes: { readonly [code: string]: string }): Buffer {
  const changed = (field: string): string => (field[0]! in changes ? field[0]! + changes[field[0]!] : field);
  return message(typeOf(bytes), ...textsOf(bytes).map((field) => field && changed(field)));
}

export function fatal(code: string, text: string): Buffer {
  return message("E", "SFATAL", "VFATAL", `C${code}`, `M${text}`, "");
}

/** The first column of a DataRow; empty for NULL. */
export function firstValue(row: Buffer): string {
  return row.toString("latin1", 11, 11 + Math.max(0, row.readInt32BE(7)));
}

/** Converts a protocol string, which has one character per byte, to a normal string by decoding it as UTF-8. */
export function decoded(text: string): string {
  return Buffer.from(text, "latin1").toString();
}

export function encoded(text: string): string {
  return Buffer.from(text).toString("latin1");
}

/** Splits a byte stream into Postgres messages. */
export class Framer {
  #chunks: Buffer[] = [];
  #size = 0;
  #needed = 0;

  add(bytes: Uint8Array): void {
    this.#chunks.push(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
    this.#size += bytes.length;
  }

  /**
   * Returns the next message, or null while it is incomplete. Pass 0 as `typeBytes` for a startup message, which has no
   * type. Throws RangeError for an invalid length.
   */
  next(typeBytes: 0 | 1 = 1, lengthMax: number = 1 << 30): Buffer | null {
    if (this.#size < Math.max(this.#needed, typeBytes + 4)) return null;
    const bytes = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks);
    const length = bytes.readInt32BE(typeBytes);
    if (length < (typeBytes === 0 ? 8 : 4) || length > lengthMax) throw new RangeError("invalid message length");
    const end = typeBytes + length;
    this.#needed = end > bytes.length ? end : 0;
    const rest = end > bytes.length ? bytes : bytes.subarray(end);
    [this.#chunks, this.#size] = [rest.length === 0 ? [] : [rest], rest.length];
    return end > bytes.length ? null : bytes.subarray(0, end);
  }
}

/** Yields the type of each complete message in `bytes`, with the start and end offsets of its body. */
export function* messagesIn(bytes: Buffer): Generator<readonly [type: string, start: number, end: number]> {
  for (let at = 0; at + 5 <= bytes.length && at + 1 + bytes.readInt32BE(at + 1) <= bytes.length; ) {
    const end = at + 1 + Math.max(4, bytes.readInt32BE(at + 1));
    yield [String.fromCharCode(bytes[at]!), at + 5, end];
    at = end;
  }
}
