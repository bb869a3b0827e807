/**
 * Whole files on Host.disk, with the same patience in every system:
 *
 * - EIO on a read: tried again at once, READ_ATTEMPTS_MAX times in all for one file, since a bus may fail where the
 *   data are sound.
 * - ENOSPC: waited for. Nothing is lost meanwhile, and a boot that ended instead would meet the same disk, without what
 *   its memory held.
 * - Any other error rejects with DiskError. Above all a failed sync: the pages may be gone although the next sync
 *   reports success (fsyncgate), so the caller has to end the boot, or to write the whole file again.
 */
import { type Disk, DiskError, type File, type Host } from "../../sim/host.ts";

export type DiskHost = Pick<Host, "disk" | "timers" | "mark">;

const READ_ATTEMPTS_MAX = 5;
const FULL_RETRY_US = 100_000;

/** What a store leaves free for its own records and for a restart, on a disk that reports its free space. */
export const RESERVE_BYTES: number = 2_097_152;

/** True on a disk that does not report its free space. */
export function hasRoom(disk: Disk, bytes: number): boolean {
  return disk.freeBytes === undefined || disk.freeBytes() >= bytes;
}

/** Repeats the work while the disk is full. What a failed attempt leaves must be overwritten by the next. */
export function waitForRoom<T>(host: DiskHost, work: () => Promise<T>): Promise<T> {
  return work().then(undefined, async (error: unknown) => {
    if (!(error instanceof DiskError) || error.code !== "ENOSPC") throw error;
    host.mark("files.disk-full");
    await host.timers.sleep(FULL_RETRY_US);
    return await waitForRoom(host, work);
  });
}

/** All bytes of a file; null when there is none. */
export async function readFile(host: DiskHost, path: string): Promise<Uint8Array | null> {
  const file = await orNull(["ENOENT", "ENOTDIR"], () => host.disk.open(path));
  if (file === null) return null;
  return await closing(file, async () => readBlock(host, file, { path, start: 0, size: await file.size() }));
}

/** All bytes of a file, in blocks of this length; none when there is no file. */
export async function readBlocks(host: DiskHost, path: string, blockBytes: number): Promise<Uint8Array[]> {
  const file = await orNull(["ENOENT", "ENOTDIR"], () => host.disk.open(path));
  if (file === null) return [];
  const blocks: Uint8Array[] = [];
  await closing(file, async () => {
    const end = await file.size();
    for (let start = 0; start < end; start += blockBytes)
      blocks.push(await readBlock(host, file, { path, start, size: Math.min(blockBytes, end - start) }));
  });
  return blocks;
}

/** Closes the file after the work. An error does not wait for that, because the caller may have to exit at once. */
async function closing<T>(file: File, work: () => Promise<T>): Promise<T> {
  const result = await work().catch((error: unknown) => {
    file.close().catch(() => undefined);
    throw error;
  });
  await file.close();
  return result;
}

type Block = { readonly path: string; readonly start: number; readonly size: number };

/** Rejects with DiskError if the file ends within the block. */
export async function readBlock(host: DiskHost, file: File, { path, start, size }: Block): Promise<Uint8Array> {
  const bytes = new Uint8Array(size);
  let at = 0;
  let failures = 0;
  while (at < size) {
    const part = await orNull(["EIO"], () => file.read({ offset: start + at, length: size - at }));
    if (part === null || part.length === 0) {
      failures += 1;
      host.mark("files.read-retried");
      if (failures === READ_ATTEMPTS_MAX) throw new DiskError("EIO", `${path} cannot be read at offset ${start + at}`);
      continue;
    }
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

/** Writes at a fixed offset, so that the write can be repeated. */
export function writeAt(host: DiskHost, file: File, offset: number, bytes: Uint8Array): Promise<void> {
  return waitForRoom(host, () => file.write(offset, bytes));
}

/** The same, and a sync of the file, which holds nothing else that is unsynced. */
export function writeDurably(host: DiskHost, file: File, offset: number, bytes: Uint8Array): Promise<void> {
  // A program's own host may lack it (ReplicaHost in systems/crdt).
  if (file.writeAndSync === undefined)
    return waitForRoom(host, () => file.write(offset, bytes).then(() => file.sync()));
  return waitForRoom(host, () => file.writeAndSync(offset, bytes));
}

export type Place = { readonly folder: string; readonly name: string };

/**
 * Puts a whole new file in place, durably and atomically: what is found under `name` afterwards is the old one or the
 * new one, never a mixture.
 */
export async function replaceFile(
  host: DiskHost,
  { folder, name }: Place,
  bytes: Uint8Array | Iterable<Uint8Array>,
): Promise<void> {
  const temporary = `${folder}/${name}.tmp`;
  const file = await waitForRoom(host, () => host.disk.open(temporary, { create: true }));
  await closing(file, async () => {
    await file.truncate(0);
    let offset = 0;
    for (const block of bytes instanceof Uint8Array ? [bytes] : bytes) {
      await writeAt(host, file, offset, block);
      offset += block.length;
    }
    await file.sync();
  });
  await host.disk.rename(temporary, `${folder}/${name}`);
  await host.disk.syncDir(folder);
}

/**
 * Makes a folder right below the root, durably. One that is there may come from a boot that ended before its name was
 * durable.
 */
export async function makeFolder(host: DiskHost, folder: string): Promise<void> {
  await orNull(["EEXIST"], () => waitForRoom(host, () => host.disk.mkdir(folder)));
  await host.disk.syncDir("/");
}

/** The names in a folder; null when it does not exist. */
export function listFolder(disk: Disk, path: string): Promise<readonly string[] | null> {
  return orNull(["ENOENT", "ENOTDIR"], () => disk.list(path));
}

/** Removes a file, if it is there. */
export async function removeFile(disk: Disk, path: string): Promise<void> {
  await orNull(["ENOENT"], () => disk.unlink(path));
}

async function orNull<T>(codes: readonly DiskError["code"][], work: () => Promise<T>): Promise<T | null> {
  try {
    return await work();
  } catch (error) {
    if (error instanceof DiskError && codes.includes(error.code)) return null;
    throw error;
  }
}

/** Ends this boot at an error of the disk; the promise then never settles, as nothing of an ended boot does. */
export async function orExit<T>(host: Host, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    host.exit(`The disk failed: ${error.message}`);
    return new Promise(() => undefined);
  }
}
