/** File names, read helpers and error constructors for the LSM tree. */
import { DiskError, type File, type Host } from "../../sim/host.ts";
import { DecodeError } from "../kit/decode-error.ts";
import type { InvariantHost } from "../storage/invariant.ts";
import { StorageError } from "../storage/store.ts";
import type { Settings } from "./options.ts";

/** CRC-32 of bytes[start, end), continued from `before`. */
export type Checksum = (bytes: Uint8Array, start: number, end: number, before: number) => number;

/** The part of a Host that the LSM tree uses. */
export type LsmHost = Pick<Host, "disk" | "timers" | "channel" | "mark" | "sometimes"> & InvariantHost;

/** What all parts of one open database share. */
export type Context = {
  readonly host: LsmHost;
  readonly directory: string;
  readonly settings: Settings;
  readonly checksum: Checksum;
  /** If set, overrides the size limits of a value, a batch and the write queue. */
  readonly bytesMax?: number | undefined;
};

export const FORMAT_VERSION = 1;
export const MANIFEST = "MANIFEST";
const READ_ATTEMPTS_MAX = 3;

/**
 * A file's extension. A write-ahead log has the extension "new" until its first sync, so the header of a "log" file is
 * known to be durable.
 */
export type FileKind = "table" | "log" | "new" | "receipt";
export type NumberedFile = { readonly number: number; readonly kind: FileKind };

export function pathOf(directory: string, name: string): string {
  return directory === "/" ? `/${name}` : `${directory}/${name}`;
}

export function numberedPath(directory: string, number: number, kind: FileKind): string {
  return pathOf(directory, `${String(number).padStart(6, "0")}.${kind}`);
}

/** Parses the names of tables, logs and receipts, ignores other names, and returns the files by ascending number. */
export function numberedFiles(names: readonly string[]): NumberedFile[] {
  const files = names.flatMap((name) => {
    const match = /^(\d{6}|[1-9]\d{6,14})\.(table|log|new|receipt)$/.exec(name);
    return match === null ? [] : [{ number: Number(match[1]), kind: match[2] as FileKind }];
  });
  return files.sort((a, b) => a.number - b.number);
}

export function corruption(path: string, problem: string): StorageError {
  return new StorageError("CORRUPTION", `${path} is damaged: ${problem}.`);
}

export function checkVersion(path: string, version: number): void {
  if (version !== FORMAT_VERSION)
    throw new StorageError("UNSUPPORTED_VERSION", `${path} has format ${version}; expected ${FORMAT_VERSION}.`);
}

export function closedError(): StorageError {
  return new StorageError("CLOSED", "The database is closed.");
}

/** Converts a disk or decoding error to a StorageError for users. Returns any other error unchanged. */
export function publicError(error: unknown): unknown {
  if (error instanceof DiskError) return new StorageError("IO_ERROR", error.message, { cause: error });
  if (error instanceof DecodeError) return new StorageError("CORRUPTION", error.message, { cause: error });
  return error;
}

export function hasCode(error: unknown, code: DiskError["code"]): boolean {
  return error instanceof DiskError && error.code === code;
}

/**
 * Reads exactly `length` bytes. It continues after short reads, and retries a few times after EIO. Throws CORRUPTION if
 * the file is too short.
 */
export async function readExactly(file: File, offset: number, length: number): Promise<Uint8Array> {
  let whole: Uint8Array | null = null;
  for (let at = 0, failures = 0; at < length; ) {
    let part: Uint8Array;
    try {
      part = await file.read({ offset: offset + at, length: length - at });
    } catch (error) {
      if (!hasCode(error, "EIO") || ++failures === READ_ATTEMPTS_MAX) throw error;
      continue;
    }
    // Return only a plain Uint8Array directly. A subclass is copied below, because `Buffer.slice` does not copy.
    if (part.length === length && part.constructor === Uint8Array) return part;
    if (part.length === 0) throw corruption(file.path, `it ends before byte ${offset + length}`);
    whole ??= new Uint8Array(length);
    whole.set(part, at);
    at += part.length;
  }
  return whole ?? new Uint8Array(0);
}

/** Closes a file and ignores errors. Use it only for a file that is synced, read-only or abandoned. */
export function closeQuietly(file: File): Promise<void> {
  return file.close().catch(() => undefined);
}

export async function withFile<T>(opening: Promise<File>, use: (file: File) => Promise<T>): Promise<T> {
  const file = await opening;
  try {
    return await use(file);
  } finally {
    await closeQuietly(file);
  }
}

export function readWhole(host: LsmHost, path: string): Promise<Uint8Array> {
  return withFile(host.disk.open(path), async (file) => readExactly(file, 0, await file.size()));
}
