/**
 * The messages of the simulated TLS handshake. OpenSSL's random numbers cannot be seeded, so there is no cryptography:
 * three messages, as in TLS 1.3, carry the server name, the protocol and the certificates. Data follows in plain text.
 */

export type Message =
  | { readonly type: "client-hello"; readonly servername: string | false; readonly protocols: readonly string[] }
  | {
      readonly type: "server-hello";
      /** The server's certificate as base64 DER, or `ANY_NAME`. Null if the server has no certificate. */
      readonly certificate: string | null;
      readonly protocol: string | false;
      readonly wantsCertificate: boolean;
    }
  | { readonly type: "finished"; readonly certificate: string | null }
  | { readonly type: "no-protocol" };

/**
 * Placeholder for a certificate that is valid for whichever name the client expects. Clients do not always send that
 * name.
 */
export const ANY_NAME = "*";

/** The first bytes of a real TLS handshake record. Servers use them to distinguish TLS from plain text on one port. */
const RECORD: Buffer = Buffer.from([0x16, 3, 3]);
const HEADER_BYTES = RECORD.length + 2;

export function encode(message: Message): Buffer {
  const body = Buffer.from(JSON.stringify(message));
  return Buffer.concat([RECORD, Buffer.from([body.length >> 8, body.length & 0xff]), body]);
}

/** Decodes the first handshake message in `bytes`, and returns it with the remaining bytes. */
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

/** Parses an ALPN protocol list, in which a length byte precedes each name. */
export function protocolsIn(list: Buffer): string[] {
  const names: string[] = [];
  for (let at = 0; at < list.length; at += 1 + list[at]!)
    names.push(list.toString("latin1", at + 1, at + 1 + list[at]!));
  return names;
}

export function protocolList(names: readonly string[]): Buffer {
  return Buffer.from(names.map((name) => String.fromCharCode(name.length) + name).join(""), "latin1");
}
