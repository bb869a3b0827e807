/** Writes to descriptor 1 or 2, as loggers make them past process.stdout: they are output, and no work for the disk. */
import type { Boot } from "../boot.ts";
import type { FileOperation } from "./operations.ts";

const NAMES: { readonly [descriptor: number]: "stdout" | "stderr" } = { 1: "stdout", 2: "stderr" };

/** The bytes that were written; null when the call is for the disk. */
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

function bytesOf([, data, from, size]: readonly unknown[]): Buffer {
  if (typeof data === "string") return Buffer.from(data, (size as BufferEncoding | undefined) ?? "utf8");
  if (Array.isArray(data)) return Buffer.concat(data as Uint8Array[]);
  const { buffer, byteOffset, byteLength } = data as Uint8Array;
  const offset = (from as number | null) ?? 0;
  return Buffer.from(buffer as ArrayBuffer, byteOffset + offset, (size as number | null) ?? byteLength - offset);
}
