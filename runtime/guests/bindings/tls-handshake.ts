/**
 * The messages of the simulated TLS handshake. OpenSSL's random numbers cannot be seeded, so there is no cryptography:
 * three messages, as in TLS 1.3, carry the server name, the protocol and the certificates. Data follows in plain text.
 */

export type Message =
  | { readonly type: "client-hello"; readonly servername: string | false; readonly protocols: readonly string[] }
  | {
      readonly type: "server-hello";
      /** DER in base64, or `ANY_NAME`; null if the server has none. */
      readonly certificate: string | null;
      readonly protocol: string | false;
      readonly wantsCertificate: boolean;
    }
  | { readonly type: "finished"; readonly certificate: string | null }
  | { readonly type: "no-protocol" };

/** In place of a certificate: it is valid for the name that the client expects, which a client need not send. */
export const ANY_NAME = "*";

/** The start of a real handshake record, by which servers tell TLS from plain text on one port. */
const RECORD: Buffer = Buffer.from([0x16, 3, 3]);
const HEADER_BYTES = RECORD.length + 2;

export function encode(message: Message): Buffer {
  const body = Buffer.from(JSON.stringify(message));
  return Buffer.concat([RECORD, Buffer.from([body.length >> 8, body.length & 0xff]), body]);
}

/** The first message, and the bytes after it. */
export function decode(bytes: Buffer): { readonly message: Message; readonly rest: Buffer } | "incomplete" | "not-tls" {
  if (!RECORD.every((byte, i) => i >= bytes.length || bytes[i] === byte)) return "not-tls";
  const end = bytes.length < HEADER_BYTES ? HEADER_BYTES : HEADER_BYTES + bytes.readUInt16BE(RECORD.length);
  if (bytes.length < end) return "incomplete";
  try {
    return { message: { ...JSON.parse(bytes.toString("utf8", HEADER_BYTES, end)) }, rest: bytes.subarray(end) };
  } catch {
    return "not-tls";
  }
}

/** The names in ALPN's format, where each follows a byte with its length. */
export function protocolsIn(list: Buffer): string[] {
  const names: string[] = [];
  for (let at = 0; at < list.length; at += 1 + list[at]!)
    names.push(list.toString("latin1", at + 1, at + 1 + list[at]!));
  return names;
}

export function protocolList(names: readonly string[]): Buffer {
  return Buffer.from(names.map((name) => String.fromCharCode(name.length) + name).join(""), "latin1");
}
