/** The handshake of simulated TLS. Each of its messages is one write, and the data after it is plain text. */

/** A record of type "handshake" with its length, and JSON in place of the cryptography. */
export function isHandshake(bytes: Uint8Array): boolean {
  const isRecord = bytes[0] === 0x16 && bytes[1] === 3 && bytes[2] === 3 && bytes[5] === "{".charCodeAt(0);
  return isRecord && bytes.length === 5 + bytes[3]! * 256 + bytes[4]!;
}
