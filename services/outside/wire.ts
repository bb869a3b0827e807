/** Parses HTTP/1.1 requests and serializes responses for the host that emulates outside services. */
import { createHash } from "node:crypto";
import { STATUS_CODES } from "node:http";
import { bodyOf as framed, type Head, headOf } from "../../servers/http/message.ts";
import { readable } from "../../servers/kit/reader.ts";
import { bodyOf, fieldsOf, type OutsideRequest, type OutsideResponse } from "./call.ts";

export type Parsed =
  | { readonly request: OutsideRequest; readonly length: number }
  /** The headers are complete, and the client waits for "100 Continue" before it sends the body. */
  | "continue"
  | "incomplete"
  | { readonly refused: string };

const HEAD_BYTES_MAX = 64 * 1024;
const REQUEST_BYTES_MAX = 32 * 1024 * 1024;
/**
 * Matches framing headers. They are removed from a configured response, because the emulator frames each response
 * itself.
 */
const FRAMING = /^(?:content-length|transfer-encoding|content-encoding|connection)$/i;

export function parseRequest(bytes: Buffer): Parsed {
  if (bytes.length > REQUEST_BYTES_MAX) return { refused: "a request of more than 32 MiB" };
  if (!/^[A-Z]*(?: |$)/.test(bytes.toString("latin1", 0, 8))) return { refused: "a protocol other than HTTP" };
  const head = headOf(bytes);
  if (head === undefined)
    return bytes.length > HEAD_BYTES_MAX ? { refused: "headers of more than 64 KiB" } : "incomplete";
  const { first, end } = head;
  if (first === "PRI * HTTP/2.0") return { refused: "HTTP/2 or gRPC" };
  const [, method, path, query = ""] = /^([A-Z]+) (\/[^?\s]*)(?:\?(\S*))? HTTP\/1\.[01]$/.exec(first) ?? [];
  if (method === undefined)
    return { refused: /^CONNECT |^\S+ http/.test(first) ? "a request to a proxy" : "a protocol other than HTTP" };
  const headers: OutsideRequest["headers"] = Object.fromEntries(head.headers);
  if (/websocket/i.test(headers["upgrade"] ?? "")) return { refused: "WebSocket" };
  const body = bodyAt(bytes, head);
  if (body === null) return { refused: "a request whose length is invalid" };
  if (body === undefined) return headers["expect"] !== undefined && bytes.length === end ? "continue" : "incomplete";
  const host = (headers["host"] ?? "").toLowerCase().replace(/:\d+$/, "");
  const content = bodyOf(textOf(body.bytes), headers["content-type"]);
  return { request: { method, host, path: path!, query: fieldsOf(query), headers, body: content }, length: body.end };
}

function bodyAt(bytes: Buffer, head: Head): ReturnType<typeof framed> | null {
  try {
    return framed(bytes, head);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/**
 * Returns a request body as text. Binary data is represented by its size and hash, so that two uploads can still be
 * compared.
 */
function textOf(bytes: Buffer): string {
  const text = readable(bytes);
  if (text === bytes.toString()) return text;
  return `<${bytes.length} bytes, SHA-256 ${createHash("sha256").update(bytes).digest("hex").slice(0, 16)}>`;
}

export function responseBytes({ status = 200, headers = {}, body }: OutsideResponse, method: string): Buffer {
  const isEmpty = body === undefined || status === 204 || status === 304;
  const content = Buffer.from(isEmpty ? "" : typeof body === "string" ? body : JSON.stringify(body));
  const given = Object.entries(headers).filter(([name]) => !FRAMING.test(name));
  const hasType = isEmpty || given.some(([name]) => /^content-type$/i.test(name));
  const lines = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? "Unknown"}`,
    ...given.map(([name, value]) => `${name}: ${value}`),
    ...(hasType ? [] : [`content-type: ${typeof body === "string" ? "text/plain" : "application/json"}`]),
    `content-length: ${content.length}`,
  ];
  return Buffer.concat([Buffer.from(`${lines.join("\r\n")}\r\n\r\n`), ...(method === "HEAD" ? [] : [content])]);
}
