/** The framing of HTTP/1.1 requests and responses. */

export type Head = {
  /** The request line or the status line. */
  readonly first: string;
  /** The headers in order, with names in lower case. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The byte offset at which the head ends and the body starts. */
  readonly end: number;
};

/** Parses the first line and the headers of an HTTP message. Returns undefined while they are incomplete. */
export function headOf(bytes: Buffer): Head | undefined {
  const end = bytes.indexOf("\r\n\r\n");
  if (end < 0) return undefined;
  const [first = "", ...lines] = bytes.toString("latin1", 0, end).split("\r\n");
  const headers = lines.map((line) => {
    const name = line.split(":", 1)[0]!;
    return [name.toLowerCase(), line.slice(name.length + 1).trim()] as const;
  });
  return { first, headers, end: end + 4 };
}

type Body = { readonly bytes: Buffer; readonly end: number };

/** Returns the length of the body that a head declares: null if it is chunked, and undefined if it declares none. */
export function lengthOf({ headers }: Head): number | null | undefined {
  const fields = new Map(headers);
  if (/chunked/i.test(fields.get("transfer-encoding") ?? "")) return null;
  const length = fields.get("content-length");
  return length === undefined ? undefined : /^\d+$/.test(length) ? Number(length) : Number.NaN;
}

/**
 * Parses the body that follows a head, or returns undefined while it is incomplete. The body is empty if the head
 * declares no length, or if `isBodiless` is set, as for a response to HEAD. Throws RangeError for an invalid length.
 */
export function bodyOf(bytes: Buffer, head: Head, isBodiless = false): Body | undefined {
  const length = isBodiless ? 0 : lengthOf(head);
  return length === null ? chunkedBodyOf(bytes, head.end) : sized(bytes, head.end, length ?? 0);
}

function sized(bytes: Buffer, start: number, length: number): Body | undefined {
  if (!(length >= 0)) throw new RangeError("no length");
  return start + length > bytes.length
    ? undefined
    : { bytes: bytes.subarray(start, start + length), end: start + length };
}

/** Parses a body in chunked transfer encoding from offset `start`. Returns undefined while it is incomplete. */
export function chunkedBodyOf(bytes: Buffer, start: number): Body | undefined {
  const chunks: Buffer[] = [];
  for (let at = start; ; ) {
    const line = bytes.indexOf("\r\n", at);
    if (line < 0) return undefined;
    const length = Number.parseInt(bytes.toString("latin1", at, line), 16);
    if (length === 0) {
      const end = bytes.indexOf("\r\n\r\n", line);
      return end < 0 ? undefined : { bytes: Buffer.concat(chunks), end: end + 4 };
    }
    const chunk = sized(bytes, line + 2, length);
    if (chunk === undefined) return undefined;
    chunks.push(chunk.bytes);
    at = chunk.end + 2;
  }
}
