/**
 * Treats writes to descriptors 1 and 2 as output, not as disk operations. Loggers use them to bypass process.stdout.
 */
import type { Boot } from "../boot.ts";
import { refusedCall } from "../errors.ts";
import { STDIN_PATH } from "./descriptors.ts";
import type { FileOperation } from "./operations.ts";

const NAMES: { readonly [descriptor: number]: "stdout" | "stderr" } = { 1: "stdout", 2: "stderr" };

/**
 * If the call writes to stdout or stderr, prints the data and returns its byte count. Returns null for any other call.
 */
export function writeToStream(
  { print }: Boot,
  { name, paths }: FileOperation,
  args: readonly unknown[],
): number | null {
  const stream = paths === 0 && name === "write" ? NAMES[args[0] as number] : undefined;
  if (stream === undefined) return null;
  const bytes = bytesOf(args);
  print(stream, bytes);
  return bytes.length;
}

/** Throws a GuestError if a child reads its piped standard input as a file, because that call would block. */
export function refuseReadOfPipe(
  { options }: Boot,
  { name, paths }: FileOperation,
  [target]: readonly unknown[],
): void {
  if (options.child === undefined || options.stdin !== undefined) return;
  if (paths === 0 ? target === 0 && name !== "close" : target === STDIN_PATH)
    throw refusedCall("Reading a child's standard input through node:fs", "read the stream process.stdin.");
}

function bytesOf([, data, from, size]: readonly unknown[]): Buffer {
  if (typeof data === "string") return Buffer.from(data, (size as BufferEncoding | undefined) ?? "utf8");
  if (Array.isArray(data)) return Buffer.concat(data as Uint8Array[]);
  const { buffer, byteOffset, byteLength } = data as Uint8Array;
  const offset = (from as number | null) ?? 0;
  return Buffer.from(buffer as ArrayBuffer, byteOffset + offset, (size as number | null) ?? byteLength - offset);
}
