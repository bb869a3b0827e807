/** HTTP/1.1 as "POST /orders {…}" and "201 {…}". */
import { type Parser, type Protocol, readable } from "./reader.ts";

export function isHttp(bytes: Buffer): boolean {
  return /^[A-Z]+ \S+ HTTP\/1\.[01]\r\n/.test(bytes.toString("latin1", 0, 4096));
}

export function http(): Protocol {
  /** The methods of the requests that have no response yet. */
  const methods: string[] = [];
  let isUpgraded = false;
  const parser =
    (isRequest: boolean): Parser =>
    (bytes) => {
      if (isUpgraded) return { length: bytes.length };
      const end = bytes.indexOf("\r\n\r\n");
      if (end < 0) return undefined;
      const [first = "", ...lines] = bytes.toString("latin1", 0, end).split("\r\n");
      const [method = "", target = ""] = first.split(" ");
      const header = (name: RegExp): string | undefined =>
        lines.find((line) => name.test(line))?.replace(/^.*?:\s*/, "");
      if (!isRequest && !first.startsWith("HTTP/1.")) throw new RangeError("no status line");
      if (!isRequest && target === "100") return { length: end + 4 };
      const isEmpty = !isRequest && (methods[0] === "HEAD" || ["101", "204", "304"].includes(target));
      const isChunked = /chunked/i.test(header(/^transfer-encoding:/i) ?? "");
      const body = bodyOf(bytes, end + 4, isEmpty ? 0 : isChunked ? null : Number(header(/^content-length:/i) ?? 0));
      if (body === undefined) return undefined;
      if (isRequest) methods.push(method);
      else methods.shift();
      isUpgraded = !isRequest && target === "101";
      // Other headers are left out: they are alike in all requests, and may hold credentials.
      const key = isRequest ? header(/^(?:x-)?idempotency-key:/i) : undefined;
      // Only the name tells one outside service from another.
      const service = /^(?:[\w-]+\.)+[a-z]{2,}(?=:|$)/i.exec(header(/^host:/i) ?? "")?.[0] ?? "";
      const start = isRequest ? `${method} ${service}${target}${key === undefined ? "" : ` (key ${key})`}` : target;
      return { length: body.end, text: `${start} ${readable(body.bytes)}` };
    };
  return { name: "http", request: parser(true), response: parser(false) };
}

type Body = { readonly bytes: Buffer; readonly end: number };

/** `length` is null for a chunked body. Undefined while it is incomplete. Throws RangeError for an invalid length. */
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
