/** The handshake of simulated TLS. Each of its messages is one write, and the data after it is plain text. */

/** A record of type "handshake" with its length, and JSON in place of the cryptography. */
export function isHandshake(bytes: Uint8Array): boolean {
  const isRecord = bytes[0] === 0x16 && bytes[1] === 3 && bytes[2] === 3 && bytes[5] === "{".charCodeAt(0);
  return isRecord && bytes.length === 5 + bytes[3]! * 256 + bytes[4]!;
}

/** Removes the server's hello from what a client reads. Unlike a write, it can arrive in pieces. */
export class HelloFilter {
  /** Null once the whole hello has passed. */
  #received: Buffer | null = Buffer.alloc(0);

  /** The part of these bytes that follows the hello. */
  after(bytes: Uint8Array): Uint8Array {
    if (this.#received === null) return bytes;
    const all = Buffer.concat([this.#received, bytes]);
    const end = all.length < 5 ? 5 : 5 + all.readUInt16BE(3);
    this.#received = all.length < end ? all : null;
    return all.subarray(end);
  }
}
