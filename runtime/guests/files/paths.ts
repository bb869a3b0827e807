/**
 * Converts a guest's paths to the absolute, canonical form that the simulated disk requires, and between text and
 * bytes.
 */
import { isUtf8 } from "node:buffer";

/** Resolves `name`, a string or UTF-8 bytes, against `cwd`, and removes ".", ".." and repeated slashes. */
export function canonical(name: string | Uint8Array, cwd: string): string {
  const text = typeof name === "string" ? name : Buffer.from(name).toString("utf8");
  const parts: string[] = [];
  for (const part of (text.startsWith("/") ? text : `${cwd}/${text}`).split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}

/**
 * File names are bytes on Linux. In a name that is not UTF-8, byte b above 127 becomes the surrogate ESCAPE + b (PEP
 * 383).
 */
const ESCAPE = 0xdc00;
const ESCAPED = /[\udc80-\udcff]/u;

export function textOfPath(bytes: Uint8Array): string {
  const path = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(path)) return path.toString();
  const textOf = (name: Buffer): string =>
    isUtf8(name) ? name.toString() : String.fromCharCode(...[...name].map((byte) => (byte < 128 ? 0 : ESCAPE) + byte));
  const names = path.toString("latin1").split("/");
  return names.map((name) => textOf(Buffer.from(name, "latin1"))).join("/");
}

export function bytesOfPath(path: string): Buffer {
  if (!ESCAPED.test(path)) return Buffer.from(path);
  // Encoding as Latin-1 keeps the low byte of each code unit, which turns an escaped surrogate back into its byte.
  return Buffer.concat(path.split(/(?=\/)/).map((name) => Buffer.from(name, ESCAPED.test(name) ? "latin1" : "utf8")));
}
