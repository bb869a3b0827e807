/**
 * File helpers and error constructors for the B-link tree. Unlike the helpers in systems/kit, these fail on a full disk
 * instead of waiting for space.
 */
import { DiskError, type File } from "../../sim/host.ts";
import { concatenate } from "../kit/bytes.ts";
import { StorageError } from "../storage/store.ts";
import type { Context } from "./context.ts";

export function corruption(message: string): StorageError {
  return new StorageError("CORRUPTION", message);
}

/** Wraps a DiskError in a StorageError with the code IO_ERROR. Returns any other error unchanged. */
export function storageErrorOf(error: unknown): unknown {
  return error instanceof DiskError ? new StorageError("IO_ERROR", error.message, { cause: error }) : error;
}

/** Reads `length` bytes, retrying after short reads. Returns fewer bytes only at the end of the file. */
export async function readRange(file: File, offset: number, length: number): Promise<Uint8Array> {
  const first = await file.read({ offset, length });
  if (first.length === length) return first;
  const parts = [first];
  for (let done = first.length; done < length && parts.at(-1)!.length > 0; done += parts.at(-1)!.length)
    parts.push(await file.read({ offset: offset + done, length: length - done }));
  return concatenate(parts);
}

/** Runs `work` on the file that `opening` resolves to, and then closes the file. */
export async function withFile<T>(opening: Promise<File>, work: (file: File) => Promise<T>): Promise<T> {
  const file = await opening;
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}

/** Replaces a file of the database, atomically and durably. */
export async function replaceFile(context: Context, name: string, bytes: Uint8Array): Promise<void> {
  const { disk } = context.host;
  const temporary = context.pathOf(`${name}.tmp`);
  await withFile(disk.open(temporary, { create: true }), async (file) => {
    await file.truncate(0);
    await file.write(0, bytes);
    await file.sync();
  });
  await disk.rename(temporary, context.pathOf(name));
  await disk.syncDir(context.directory);
}
