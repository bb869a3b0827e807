/** Reads the messages of a client (https://www.postgresql.org/docs/15/protocol-message-formats.html). */
import { concatenate, getU32 } from "../../kit/bytes.ts";
import { LimitError, SqlError } from "../errors.ts";
import { textOfWire } from "../types/index.ts";

export function protocolError(message: string): SqlError {
  return new SqlError("08P01", message);
}

/** A reader for the fields of one client message. Reading past its end throws a protocol violation (08P01). */
export class Message {
  /** The message's one-letter type code, or "" for a start-up packet. */
  readonly type: string;
  readonly #body: Uint8Array | LimitError;
  #at = 0;

  /** For a message that exceeded the size limit, `body` is an error, which is thrown when any field is read. */
  constructor(type: string, body: Uint8Array | LimitError) {
    this.type = type;
    this.#body = body;
  }

  bytes(length: number): Uint8Array {
    return this.#take(length).subarray(this.#at - length, this.#at);
  }

  letter(): string {
    return String.fromCharCode(this.#take(1)[this.#at - 1]!);
  }

  u16(): number {
    const body = this.#take(2);
    return (body[this.#at - 2]! << 8) | body[this.#at - 1]!;
  }

  i32(): number {
    return getU32(this.#take(4), this.#at - 4) | 0;
  }

  /** Reads a zero-terminated string. Throws 22021 if it is not valid UTF-8. */
  text(): string {
    const start = this.#at;
    const body = this.#take(0);
    const end = body.indexOf(0, start);
    if (end < 0) throw protocolError("invalid string in message");
    this.#at = end + 1;
    return end === start ? "" : textOfWire(body.subarray(start, end));
  }

  /** Reads a 16-bit count, and then that many items with `read`. */
  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.u16(); left > 0; left--) items.push(read());
    return items;
  }

  /** Reads a 32-bit length, and then that many bytes. Returns null for the length -1, which means SQL NULL. */
  value(): Uint8Array | null {
    const length = this.i32();
    return length === -1 ? null : this.bytes(length);
  }

  rest(): Uint8Array {
    return this.bytes(this.#take(0).length - this.#at);
  }

  end(): void {
    if (this.#take(0).length > this.#at) throw protocolError("invalid message format");
  }

  #take(length: number): Uint8Array {
    const body = this.#body;
    if (body instanceof LimitError) throw body;
    if (length < 0 || this.#at + length > body.length) throw protocolError("insufficient data left in message");
    this.#at += length;
    return body;
  }
}

/** Divides a stream into messages. The bytes of a message that is too large are dropped as they arrive. */
export class MessageReader {
  /** Number of bytes that have been received but not yet returned in a message. */
  unread = 0;
  #chunks: Uint8Array[] = [];
  /** Offset of the first unread byte in the first chunk. */
  #at = 0;
  #toDrop = 0;

  push(bytes: Uint8Array): void {
    const dropped = Math.min(this.#toDrop, bytes.length);
    this.#toDrop -= dropped;
    if (dropped === bytes.length) return;
    this.#chunks.push(dropped === 0 ? bytes : bytes.subarray(dropped));
    this.unread += bytes.length - dropped;
  }

  /**
   * Returns the next message, or null if it has not arrived completely. `hasType` is false for start-up packets, which
   * have no type byte. Throws 08P01 for an invalid length.
   */
  take(hasType: boolean, bytesMax: number): Message | null {
    const header = hasType ? 5 : 4;
    if (this.unread < header) return null;
    const first = this.#joined(header);
    const type = hasType ? String.fromCharCode(first[this.#at]!) : "";
    const length = (getU32(first, this.#at + header - 4) | 0) - 4;
    if (length < 0 || (length > bytesMax && !hasType)) throw protocolError("invalid message length");
    const size = header + length;
    if (length > bytesMax) {
      this.#toDrop = Math.max(0, size - this.unread);
      this.#skip(size - this.#toDrop);
      return new Message(type, new LimitError(`a message of ${length} bytes exceeds the limit of ${bytesMax}`));
    }
    if (this.unread < size) return null;
    const body = this.#joined(size).subarray(this.#at + header, this.#at + size);
    this.#skip(size);
    return new Message(type, body);
  }

  /** Returns the first chunk, after concatenating all chunks if it has fewer than `size` unread bytes. */
  #joined(size: number): Uint8Array {
    const first = this.#chunks[0]!;
    if (first.length - this.#at >= size) return first;
    this.#chunks[0] = first.subarray(this.#at);
    this.#chunks = [concatenate(this.#chunks)];
    this.#at = 0;
    return this.#chunks[0]!;
  }

  #skip(size: number): void {
    this.unread -= size;
    this.#at += size;
    while (this.#chunks.length > 0 && this.#at >= this.#chunks[0]!.length) this.#at -= this.#chunks.shift()!.length;
  }
}
