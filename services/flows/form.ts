/**
 * Encodes and decodes the bodies of HTML forms. A body is an object of fields, or a list of such objects, which
 * preserves the order of the fields.
 */
import type { PlainJson } from "../../checkers/history.ts";

type Upload = { readonly filename?: string; readonly type?: string; readonly base64?: string };

export const BOUNDARY = "seedbed-form-boundary";

export function entriesOf(body: PlainJson | undefined): [name: string, value: PlainJson][] {
  const isList = Array.isArray(body) && body.every((item) => typeof item === "object");
  return ((isList ? body : [body]) as PlainJson[])
    .flatMap((fields) => Object.entries(fields ?? {}))
    .flatMap(([name, value]) => [value].flat().map((each): [string, PlainJson] => [name, each]));
}

export function multipartOf(body: PlainJson): Buffer {
  const quoted = (text: string): string => `"${String(text).replace(/["\r\n]/g, encodeURIComponent)}"`;
  const parts = entriesOf(body).flatMap(([name, value]) => {
    const { filename, type = "application/octet-stream", base64 = "" }: Upload = Object(value);
    const file = filename === undefined ? "" : `; filename=${quoted(filename)}\r\nContent-Type: ${type}`;
    return [
      Buffer.from(`--${BOUNDARY}\r\nContent-Disposition: form-data; name=${quoted(name)}${file}\r\n\r\n`),
      file === "" ? Buffer.from(textOf(value)) : Buffer.from(String(base64), "base64"),
      Buffer.from("\r\n"),
    ];
  });
  return Buffer.concat([...parts, Buffer.from(`--${BOUNDARY}--\r\n`)]);
}

/** Parses a multipart body into its fields. This is the inverse of `multipartOf`, but accepts any boundary. */
export function fieldsOfMultipart(bytes: Buffer): { [name: string]: string | Required<Upload> }[] {
  const text = `\r\n${bytes.toString("latin1")}`;
  return text.split(`\r\n${/--\S+/.exec(text)?.[0]}`).flatMap((part) => {
    const end = part.indexOf("\r\n\r\n");
    const head = Buffer.from(part.slice(0, end), "latin1").toString();
    const content = Buffer.from(part.slice(end + 4), "latin1");
    const [name, filename, type = "application/octet-stream"] = [
      /; *name="([^"]*)"/,
      /; *filename="([^"]*)"/,
      /^content-type: *(.*)/im,
    ].map((pattern) => pattern.exec(head)?.[1]);
    if (end < 0 || name === undefined) return [];
    const value = filename === undefined ? String(content) : { filename, type, base64: content.toString("base64") };
    return [{ [name]: value }];
  });
}

export function textOf(value: PlainJson): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
