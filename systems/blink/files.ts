/** File operations and their errors. Unlike those of the kit, they do not wait for a full disk. */
import { DiskError, type File } from "../../sim/host.ts";
import { concatenate } from "../kit/bytes.ts";
import { StorageError } from "../storage/store.ts";
import type { Context } from "./context.ts";

export function corruption(message: string): StorageError {
  return new StorageError("CORRUPTION", message);
}

/** Wraps an error of the disk, and passes on any other. */
export function storageErrorOf(error: unknown): unknown {
  return error instanceof DiskError ? new StorageError("IO_ERROR", error.message, { cause: error }) : error;
}

/** Returns fewer bytes only at the end of the file. */
export async function readRange(file: File, offset: number, length: number): Promise<Uint8Array> {
  const first = await file.read({ offset, length });
  if (first.length === length) return first;
  const parts = [first];
  for (let done = first.length; done < length && parts.at(-1)!.length > 0; done += parts.at(-1)!.length)
    parts.push(await file.read({ offset: offset + done, length: length - done }));
  return concatenate(parts);
}

/** Opens a file for the duration of the work. */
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
