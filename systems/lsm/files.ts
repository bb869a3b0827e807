/** The files of a database: their names, reading them, and the errors that they cause. */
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
  /** Replaces the limits on the size of a value, a batch and the queue. */
  readonly bytesMax?: number | undefined;
};

export const FORMAT_VERSION = 1;
export const MANIFEST = "MANIFEST";
const READ_ATTEMPTS_MAX = 3;

/** A log is called "new" until its first sync, so the header of a "log" is known to be durable. */
export type FileKind = "table" | "log" | "new" | "receipt";
export type NumberedFile = { readonly number: number; readonly kind: FileKind };

export function pathOf(directory: string, name: string): string {
  return directory === "/" ? `/${name}` : `${directory}/${name}`;
}

export function numberedPath(directory: string, number: number, kind: FileKind): string {
  return pathOf(directory, `${String(number).padStart(6, "0")}.${kind}`);
}

/** The tables, logs and receipts among these names, by ascending number. */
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

/** The error that users get. Anything unexpected is a bug, and stays what it is. */
export function publicError(error: unknown): unknown {
  if (error instanceof DiskError) return new StorageError("IO_ERROR", error.message, { cause: error });
  if (error instanceof DecodeError) return new StorageError("CORRUPTION", error.message, { cause: error });
  return error;
}

export function hasCode(error: unknown, code: DiskError["code"]): boolean {
  return error instanceof DiskError && error.code === code;
}

/** Continues short reads, and repeats a read that fails with EIO. */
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
    // The `slice` of a Buffer does not copy, so a subclass takes the path below.
    if (part.length === length && part.constructor === Uint8Array) return part;
    if (part.length === 0) throw corruption(file.path, `it ends before byte ${offset + length}`);
    whole ??= new Uint8Array(length);
    whole.set(part, at);
    at += part.length;
  }
  return whole ?? new Uint8Array(0);
}

/** For a file that is synced, only read, or abandoned: a failure to close it loses nothing. */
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
