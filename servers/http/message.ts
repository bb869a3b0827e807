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

/**
 * Parses the HTTP body at `start`, or returns undefined while it is incomplete. `length` is null for a chunked body.
 * Throws RangeError for an invalid length.
 */
export function bodyOf(bytes: Buffer, start: number, length: number | null): Body | undefined {
  return length === null ? chunked(bytes, start) : sized(bytes, start, length);
}

function sized(bytes: Buffer, start: number, length: number): Body | undefined {
  if (!(length >= 0)) throw new RangeError("no length");
  return start + length > bytes.length
    ? undefined
    : { bytes: bytes.subarray(start, start + length), end: start + length };
}

function chunked(bytes: Buffer, start: number): Body | undefined {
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
