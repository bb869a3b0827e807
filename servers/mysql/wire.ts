/**
 * Parses and encodes MySQL's client/server protocol, without compression and with the EOF packets of version 4.1. The
 * parsers throw RangeError for invalid bytes.
 */

export const COMMAND = {
  quit: 0x01,
  initDatabase: 0x02,
  query: 0x03,
  ping: 0x0e,
  changeUser: 0x11,
  prepare: 0x16,
  execute: 0x17,
  longData: 0x18,
  close: 0x19,
  resetStatement: 0x1a,
  setOption: 0x1b,
  resetConnection: 0x1f,
} as const;

export const CAPABILITY = {
  longPassword: 1,
  database: 0x8,
  protocol41: 0x200,
  tls: 0x800,
  secureConnection: 0x8000,
  multipleStatements: 0x10000,
  multipleResults: 0x20000,
  plugin: 0x80000,
} as const;

export const STATUS = { inTransaction: 1, autocommit: 2, moreResults: 8, noBackslashEscapes: 0x200 } as const;

/**
 * The fields of a login packet. `flags` are the client's capabilities, and `mariadbFlags` are MariaDB's extended
 * capabilities.
 */
export type Login = {
  readonly flags: number;
  readonly mariadbFlags: number;
  readonly collation: number;
  readonly user: string;
  readonly database: string;
};

const PAYLOAD_BYTES_MAX = 0xff_ffff;
/** The size of a login packet's fixed header. A packet with only this header is a request for TLS. */
export const LOGIN_HEAD_BYTES = 32;

export type Packet = { readonly payload: Buffer; readonly sequence: number; readonly length: number };

/**
 * Returns the first packet joined with its continuation packets, or undefined while it is incomplete. `sequence` is the
 * sequence number of its last part.
 */
export function packetIn(bytes: Buffer): Packet | undefined {
  const parts: Buffer[] = [];
  for (let at = 0; at + 4 <= bytes.length; ) {
    const size = bytes.readUIntLE(at, 3);
    const end = at + 4 + size;
    if (end > bytes.length) break;
    parts.push(bytes.subarray(at + 4, end));
    if (size < PAYLOAD_BYTES_MAX)
      return { payload: parts.length === 1 ? parts[0]! : Buffer.concat(parts), sequence: bytes[at + 3]!, length: end };
    at = end;
  }
  return undefined;
}

/** Frames payloads as MySQL packets, with sequence numbers starting at `first`. */
export function framed(payloads: readonly Buffer[], first: number): Buffer {
  const parts: Buffer[] = [];
  for (const payload of payloads)
    for (let at = 0; at <= payload.length; at += PAYLOAD_BYTES_MAX) {
      const part = payload.subarray(at, at + PAYLOAD_BYTES_MAX);
      const { length } = part;
      parts.push(Buffer.from([length, length >> 8, length >> 16, first + parts.length / 2]), part);
    }
  return Buffer.concat(parts);
}

/** Splits a byte stream into MySQL packets. */
export class Packets {
  #bytes: Buffer = Buffer.alloc(0);
  /** Received chunks that are not yet appended to `#bytes`. Appending each on arrival would take quadratic time. */
  #later: Uint8Array[] = [];
  #laterBytes = 0;

  add(bytes: Uint8Array): void {
    this.#later.push(bytes);
    this.#laterBytes += bytes.length;
  }

  next(): Packet | undefined {
    const needed = this.#bytes.length < 4 ? 0 : 4 + this.#bytes.readUIntLE(0, 3);
    if (this.#laterBytes > 0 && this.#bytes.length + this.#laterBytes >= needed) {
      this.#bytes = Buffer.concat([this.#bytes, ...this.#later]);
      [this.#later, this.#laterBytes] = [[], 0];
    }
    const packet = packetIn(this.#bytes);
    if (packet !== undefined) this.#bytes = this.#bytes.subarray(packet.length);
    return packet;
  }
}

export function command(code: number, text: string = "", encoding: BufferEncoding = "utf8"): Buffer {
  return Buffer.concat([Buffer.from([code]), Buffer.from(text, encoding)]);
}

export function errorPayload(code: number, state: string, message: string): Buffer {
  return Buffer.concat([Buffer.from([0xff, code, code >> 8]), Buffer.from(`#${state}${message}`)]);
}

/** Encodes a login packet with an empty password. */
export function loginPayload({ flags, mariadbFlags, collation, user, database }: Login): Buffer {
  const head = Buffer.alloc(LOGIN_HEAD_BYTES);
  const others = (flags | CAPABILITY.protocol41 | CAPABILITY.secureConnection) & ~CAPABILITY.database;
  head.writeInt32LE(others | (database === "" ? 0 : CAPABILITY.database));
  head.writeUInt32LE(2 ** 30, 4);
  head.writeUInt8(collation, 8);
  head.writeUInt32LE(mariadbFlags, 28);
  const plugin = flags & CAPABILITY.plugin ? "mysql_native_password\0" : "";
  return Buffer.concat([head, Buffer.from(`${user}\0\0${database && `${database}\0`}${plugin}`)]);
}

export function loginIn(payload: Buffer): Login {
  const fields = new Fields(payload);
  const head = fields.bytes(LOGIN_HEAD_BYTES);
  const flags = head.readInt32LE(0);
  if (!(flags & CAPABILITY.protocol41)) throw new RangeError("the protocol is older than 4.1");
  const user = fields.text();
  fields.string();
  const database = flags & CAPABILITY.database ? fields.text() : "";
  return { flags, mariadbFlags: head.readUInt32LE(28), collation: head[8]!, user, database };
}

export function identifier(name: string): string {
  return `\`${name.replaceAll("`", "``")}\``;
}

/** Reads the fields of one payload in order. */
export class Fields {
  readonly #payload: Buffer;
  at: number;

  constructor(payload: Buffer, at: number = 0) {
    this.#payload = payload;
    this.at = at;
  }

  bytes(count: number): Buffer {
    if (this.at + count > this.#payload.length) throw new RangeError("a packet ends too early");
    this.at += count;
    return this.#payload.subarray(this.at - count, this.at);
  }

  integer(size: number): number {
    return this.bytes(size).readUIntLE(0, size);
  }

  /** Reads a length-encoded integer. */
  count(): number {
    const first = this.integer(1);
    if (first < 0xfc) return first;
    return first === 0xfe ? Number(this.bytes(8).readBigUInt64LE()) : this.integer(first - 0xfa);
  }

  /** Reads a length-prefixed string. */
  string(): Buffer {
    return this.bytes(this.count());
  }

  /** Reads a NUL-terminated string. */
  text(): string {
    const end = this.#payload.indexOf(0, this.at);
    if (end < 0) throw new RangeError("a text does not end");
    return this.bytes(end + 1 - this.at)
      .toString()
      .slice(0, -1);
  }
}
