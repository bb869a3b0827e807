/**
 * Parses the commands that a Redis client sends: RESP arrays of bulk strings, or inline commands as typed in telnet.
 * Inline commands do not support quoting.
 */
import { RedisError } from "./errors.ts";

const INLINE_MAX = 64 * 1024;
const PARTS_MAX = 1024 * 1024;
const BULK_BYTES_MAX = 512 * 1024 * 1024;

export class RequestReader {
  #text = "";
  #at = 0;

  push(chunk: string): void {
    this.#text = this.#text.slice(this.#at) + chunk;
    this.#at = 0;
  }

  /** The offset just after the last parsed command, in the text that was unparsed after the latest `push`. */
  get position(): number {
    return this.#at;
  }

  /**
   * Returns the next command, or null if it is incomplete. Throws RedisError for a protocol error, after which the
   * connection must be closed.
   */
  next(): readonly string[] | null {
    while (this.#at < this.#text.length) {
      const start = this.#at;
      const command = this.#text[start] === "*" ? this.#array() : this.#line();
      if (command === null) {
        this.#at = start;
        return null;
      }
      if (command.length > 0) return command;
    }
    return null;
  }

  #array(): readonly string[] | null {
    const head = this.#upTo("\r\n", "too big mbulk count string");
    if (head === null) return null;
    const count = sizeOf(head.slice(1), PARTS_MAX, "invalid multibulk length");
    const parts: string[] = [];
    for (let i = 0; i < count; i++) {
      const size = this.#upTo("\r\n", "too big bulk count string");
      if (size === null) return null;
      if (size[0] !== "$") throw protocolError(`expected '$', got '${size[0] ?? "\r"}'`);
      const end = this.#at + Math.max(0, sizeOf(size.slice(1), BULK_BYTES_MAX, "invalid bulk length", 0));
      if (this.#text.length < end + 2) return null;
      parts.push(this.#text.slice(this.#at, end));
      this.#at = end + 2;
    }
    return parts;
  }

  #line(): readonly string[] | null {
    const line = this.#upTo("\n", "too big inline request");
    if (line === null) return null;
    return line.split(/\s+/).filter((word) => word !== "");
  }

  #upTo(end: string, tooLong: string): string | null {
    const at = this.#text.indexOf(end, this.#at);
    if ((at < 0 ? this.#text.length : at) - this.#at > INLINE_MAX) throw protocolError(tooLong);
    if (at < 0) return null;
    const line = this.#text.slice(this.#at, at);
    this.#at = at + end.length;
    return line;
  }
}

function sizeOf(text: string, max: number, message: string, min: number = -Infinity): number {
  const size = /^-?\d+$/.test(text) ? Number(text) : Number.NaN;
  if (!(size <= max && size >= min)) throw protocolError(message);
  return size;
}

const protocolError = (what: string): RedisError => new RedisError(`ERR Protocol error: ${what}`);
