/**
 * Names the trigger point between two consecutive commands of a client. No protocol is parsed: a command is named by
 * its first word, which is the verb in Redis's protocol, SQL and HTTP.
 */

/** Number of leading bytes that are searched for a command's verb, which follows at most a short header. */
const BYTES_MAX = 32;
const WORD = /[A-Za-z]{3,}/;
/**
 * Data whose first byte is at least this value is treated as binary. Masked WebSocket frames start that way, and any
 * word in them is accidental.
 */
const BINARY_MIN = 0x80;

export function verbOf(bytes: Uint8Array): string {
  if ((bytes[0] ?? BINARY_MIN) >= BINARY_MIN) return "data";
  return WORD.exec(String.fromCharCode(...bytes.subarray(0, BYTES_MAX)))?.[0].toUpperCase() ?? "data";
}

/** Tracks the last command that one end of a connection has written. */
export class Commands {
  #verb: string | null = null;
  #writtenUs = -1;

  /**
   * Records a write. Returns a trigger point name such as "SETNX > EXPIRE" if the write occurs at the same instant as
   * the previous write or as the last segment from the peer. Otherwise, and for the first write, returns null.
   */
  next(
    bytes: Uint8Array,
    { nowUs, lastReceivedUs }: { readonly nowUs: number; readonly lastReceivedUs: number },
  ): string | null {
    const before = this.#verb;
    const isImmediate = nowUs === lastReceivedUs || nowUs === this.#writtenUs;
    this.#verb = verbOf(bytes);
    this.#writtenUs = nowUs;
    return before !== null && isImmediate ? `${before} > ${this.#verb}` : null;
  }
}
