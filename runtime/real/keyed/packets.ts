/**
 * The packets of a host with a cluster key, on UDP and TCP alike. Each has a prefix (two fixed bytes, the version, its
 * kind and its length), clear fields that depend on the kind, and a body sealed with ChaCha20-Poly1305 (RFC 8439). The
 * tag covers the prefix and the fields too.
 */
import { createCipheriv, createDecipheriv } from "node:crypto";

export const KIND = { foreign: 0, hello: 1, welcome: 2, forgotten: 3, data: 4, head: 5, tail: 6, end: 7 } as const;
export const PREFIX_BYTES = 6;
/** Size of a session ID or a packet counter in a packet's cleartext fields. */
export const NUMBER_BYTES = 6;
/** Maximum size of a packet's body. A longer body might not fit in a UDP datagram. */
export const BODY_BYTES_MAX = 65_400;
export const NO_BYTES: Buffer = Buffer.alloc(0);
/** The reply to a sender without the right key. Anyone can forge it, so its receiver only logs a warning. */
export const REFUSAL: Buffer = Buffer.from("cluster key needed\n");

const MAGIC_AND_VERSION = 0xc5_5b_01;
const CIPHER = "chacha20-poly1305";
const TAG_BYTES = 16;

export function bufferOf(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function kindOf(packet: Buffer): number {
  return packet.length >= PREFIX_BYTES && packet.readUIntBE(0, 3) === MAGIC_AND_VERSION ? packet[3]! : KIND.foreign;
}

export function lengthOf(packet: Buffer): number {
  return packet.readUInt16BE(4);
}

/**
 * Builds a packet's cleartext header: the prefix and `fields`. `restBytes` is the length of what follows the header.
 */
export function headerOf(kind: number, fields: Uint8Array, restBytes: number): Buffer {
  const header = Buffer.allocUnsafe(PREFIX_BYTES + fields.length);
  header.writeUIntBE(MAGIC_AND_VERSION, 0, 3);
  header[3] = kind;
  header.writeUInt16BE(header.length + restBytes, 4);
  header.set(fields, PREFIX_BYTES);
  return header;
}

/**
 * Builds a packet with an encrypted, authenticated body. `counter` is the nonce, so it must never repeat with the same
 * key.
 */
export function seal(key: Buffer, counter: number, kind: number, fields: Uint8Array, body: Uint8Array): Buffer {
  const header = headerOf(kind, fields, body.length + TAG_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonceOf(counter), { authTagLength: TAG_BYTES });
  cipher.setAAD(header, { plaintextLength: body.length });
  return Buffer.concat([header, cipher.update(body), cipher.final(), cipher.getAuthTag()]);
}

/**
 * Decrypts a packet's body. Returns null unless the packet is exactly what `seal` produced for this key and counter.
 */
export function unseal(key: Buffer, counter: number, packet: Buffer, fieldBytes: number): Buffer | null {
  const start = PREFIX_BYTES + fieldBytes;
  const end = packet.length - TAG_BYTES;
  if (end < start) return null;
  const decipher = createDecipheriv(CIPHER, key, nonceOf(counter), { authTagLength: TAG_BYTES });
  decipher.setAAD(packet.subarray(0, start), { plaintextLength: end - start });
  decipher.setAuthTag(packet.subarray(end));
  const body = decipher.update(packet.subarray(start, end));
  try {
    decipher.final();
    return body;
  } catch {
    return null;
  }
}

function nonceOf(counter: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(counter, nonce.length - NUMBER_BYTES, NUMBER_BYTES);
  return nonce;
}
