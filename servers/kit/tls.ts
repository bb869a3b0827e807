/**
 * Recognizes the handshake of simulated TLS. Each handshake message is a single write, and the data after the handshake
 * is plain text.
 */

/**
 * True if the bytes are one simulated TLS handshake message: a record of type "handshake" that contains JSON in place
 * of the cryptography.
 */
export function isHandshake(bytes: Uint8Array): boolean {
  const isRecord = bytes[0] === 0x16 && bytes[1] === 3 && bytes[2] === 3 && bytes[5] === "{".charCodeAt(0);
  return isRecord && bytes.length === 5 + bytes[3]! * 256 + bytes[4]!;
}

/**
 * Removes the server's TLS hello from the bytes that a client reads. The hello is written at once, but may be read in
 * pieces.
 */
export class HelloFilter {
  /** The bytes of the hello received so far, or null once the whole hello has been skipped. */
  #received: Buffer | null = Buffer.alloc(0);

  /** Returns the part of `bytes` that follows the TLS hello. */
  after(bytes: Uint8Array): Uint8Array {
    if (this.#received === null) return bytes;
    const all = Buffer.concat([this.#received, bytes]);
    const end = all.length < 5 ? 5 : 5 + all.readUInt16BE(3);
    this.#received = all.length < end ? all : null;
    return all.subarray(end);
  }
}
