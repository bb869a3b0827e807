/**
 * Names the moment between two consecutive commands of a client, for triggers. No protocol is parsed: a command is
 * named by its first word, which is its verb in Redis's protocol, in SQL and in HTTP.
 */

/** A verb comes early, after at most a header. */
const BYTES_MAX = 32;
const WORD = /[A-Za-z]{3,}/;
/** Masked WebSocket frames begin with such a byte, and any word in them is an accident. */
const BINARY_MIN = 0x80;

export function verbOf(bytes: Uint8Array): string {
  if ((bytes[0] ?? BINARY_MIN) >= BINARY_MIN) return "data";
  return WORD.exec(String.fromCharCode(...bytes.subarray(0, BYTES_MAX)))?.[0].toUpperCase() ?? "data";
}

/** What one end of a connection has written. */
export class Commands {
  #verb: string | null = null;
  #writtenUs = -1;

  /**
   * Returns a name such as "SETNX > EXPIRE" if these bytes follow the command before them, or data from the peer,
   * without a pause. Otherwise null.
   */
  next(bytes: Uint8Array, { nowUs, heardUs }: { readonly nowUs: number; readonly heardUs: number }): string | null {
    const before = this.#verb;
    const isImmediate = nowUs === heardUs || nowUs === this.#writtenUs;
    [this.#verb, this.#writtenUs] = [verbOf(bytes), nowUs];
    return before !== null && isImmediate ? `${before} > ${this.#verb}` : null;
  }
}
