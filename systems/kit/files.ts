/**
 * Reads and writes whole files on `Host.disk`, with the same error handling for every system:
 *
 * - EIO on a read is retried at once, because a bus can fail while the data is intact. A block gets `READ_ATTEMPTS_MAX`
 *   attempts.
 * - ENOSPC is retried until there is space. Waiting loses nothing, whereas a restart would lose the state in memory and
 *   find the same full disk. Work that can be postponed, such as a snapshot, uses `withoutWaiting` instead, because
 *   it would keep the space that other writes need.
 * - Any other error rejects with DiskError. After a failed sync, the pages may be lost even if the next sync succeeds
 *   ("fsyncgate"), so the caller must exit or write the whole file again.
 */
import { type Disk, DiskError, type File, type Host } from "../../sim/host.ts";

export type DiskHost = Pick<Host, "disk" | "timers" | "mark"> & {
  /** Called when a write begins to wait for free space. `write` settles when that wait ends. */
  readonly onWait?: (write: Promise<unknown>) => void;
};

const READ_ATTEMPTS_MAX = 5;
const FULL_RETRY_US = 100_000;

/**
 * Disk space that a store keeps free for its internal records and for a restart. It applies only to disks that report
 * their free space.
 */
export const RESERVE_BYTES: number = 2_097_152;

/** Returns true if at least `bytes` are free, or if the disk does not report its free space. */
export function hasRoom(disk: Disk, bytes: number): boolean {
  return disk.freeBytes === undefined || disk.freeBytes() >= bytes;
}

/**
 * Runs `work`, and retries it periodically while it fails with ENOSPC. Each attempt must overwrite whatever a failed
 * attempt has left.
 */
export function waitForRoom<T>(host: DiskHost, work: () => Promise<T>): Promise<T> {
  return work().then(undefined, (error: unknown) => {
    if (!isDiskFull(error)) throw error;
    const write = retryWhileFull(host, work);
    host.onWait?.(write);
    return write;
  });
}

async function retryWhileFull<T>(host: DiskHost, work: () => Promise<T>): Promise<T> {
  for (;;) {
    host.mark("files.disk-full");
    await host.timers.sleep(FULL_RETRY_US);
    try {
      return await work();
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
  }
}

export function isDiskFull(error: unknown): boolean {
  return error instanceof DiskError && error.code === "ENOSPC";
}

/** Returns a host whose writes call `onFull` whenever they find the disk full. If that throws, the write rejects. */
export function whenFull(host: DiskHost, onFull: () => void): DiskHost {
  const sleep = (delayUs: number): Promise<void> => {
    onFull();
    return host.timers.sleep(delayUs);
  };
  return {
    disk: host.disk,
    mark: (name) => host.mark(name),
    timers: { after: (...given) => host.timers.after(...given), sleep },
    onWait: (write) => host.onWait?.(write),
  };
}

/** Returns a host whose writes reject with ENOSPC instead of waiting, either always or once `isGivenUp` is true. */
export function withoutWaiting(host: DiskHost, isGivenUp: () => boolean = () => true): DiskHost {
  return whenFull(host, () => {
    if (isGivenUp()) throw new DiskError("ENOSPC", "the disk is full");
  });
}

/** Runs `work`, and resolves with false if it has failed because the disk is full. */
export async function fits(work: () => Promise<unknown>): Promise<boolean> {
  return (await orNull(["ENOSPC"], () => work().then(() => true))) ?? false;
}

/** Reads a whole file. Returns null if the file does not exist. */
export function readFile(host: DiskHost, path: string): Promise<Uint8Array | null> {
  return withFile(host, path, async (file) => readBlock(host, file, { path, start: 0, size: await file.size() }));
}

/** Opens a file, passes it to `read`, and closes it. Resolves with null if the file does not exist. */
export async function withFile<T>(host: DiskHost, path: string, read: (file: File) => Promise<T>): Promise<T | null> {
  const file = await orNull(["ENOENT", "ENOTDIR"], () => host.disk.open(path));
  return file === null ? null : await closing(file, () => read(file));
}

/**
 * Runs `work`, and then closes the file. If `work` fails, this rejects without waiting for the close, because the
 * caller may have to exit at once.
 */
export async function closing<T>(file: File, work: () => Promise<T>): Promise<T> {
  const result = await work().catch((error: unknown) => {
    file.close().catch(() => undefined);
    throw error;
  });
  await file.close();
  return result;
}

type Block = { readonly path: string; readonly start: number; readonly size: number };

/**
 * Reads exactly `size` bytes from the offset `start`, retrying after EIO. Rejects with DiskError if reads keep failing
 * or the file ends too early.
 */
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

/** Writes `bytes` at `offset`, and waits while the disk is full. The fixed offset makes a retry safe. */
export function writeAt(host: DiskHost, file: File, offset: number, bytes: Uint8Array): Promise<void> {
  return waitForRoom(host, () => file.write(offset, bytes));
}

/**
 * Writes `bytes` at `offset` and syncs them, waiting while the disk is full. The file must have no other unsynced data.
 */
export function writeDurably(host: DiskHost, file: File, offset: number, bytes: Uint8Array): Promise<void> {
  // A user-defined host may lack `writeAndSync` (see ReplicaHost in systems/crdt).
  if (file.writeAndSync === undefined)
    return waitForRoom(host, () => file.write(offset, bytes).then(() => file.sync()));
  return waitForRoom(host, () => file.writeAndSync(offset, bytes));
}

export type Place = { readonly folder: string; readonly name: string };

/** The bytes of a file, whole or in blocks. */
type Contents = Uint8Array | Iterable<Uint8Array>;

/**
 * Replaces a file durably and atomically. After a crash, `name` has either the old or the new contents, never a
 * mixture.
 */
export async function replaceFile(host: DiskHost, place: Place, bytes: Contents): Promise<void> {
  await writeTemporary(host, place, bytes);
  await commitTemporary(host, place);
}

/**
 * The first half of `replaceFile`, for contents that can be postponed. If they do not fit on the disk, it removes the
 * temporary file and resolves with false. Otherwise, call `commitTemporary` next.
 */
export async function writeTemporaryIfRoom(host: DiskHost, place: Place, bytes: Contents): Promise<boolean> {
  const mayFit = !(bytes instanceof Uint8Array) || hasRoom(host.disk, bytes.length);
  if (mayFit && (await fits(() => writeTemporary(withoutWaiting(host), place, bytes)))) return true;
  await removeFile(host.disk, temporaryOf(place));
  return false;
}

/** The second half of `replaceFile`, which durably gives the temporary file its name. */
export async function commitTemporary(host: DiskHost, place: Place): Promise<void> {
  await host.disk.rename(temporaryOf(place), `${place.folder}/${place.name}`);
  await host.disk.syncDir(place.folder);
}

function temporaryOf({ folder, name }: Place): string {
  return `${folder}/${name}.tmp`;
}

/** The first half of `replaceFile`, which writes and syncs the temporary file. */
async function writeTemporary(host: DiskHost, place: Place, bytes: Contents): Promise<void> {
  const file = await waitForRoom(host, () => host.disk.open(temporaryOf(place), { create: true }));
  await closing(file, async () => {
    await file.truncate(0);
    let offset = 0;
    for (const block of bytes instanceof Uint8Array ? [bytes] : bytes) {
      await writeAt(host, file, offset, block);
      offset += block.length;
    }
    await file.sync();
  });
}

/**
 * Durably creates a folder directly below the root. It syncs even if the folder exists, because an earlier boot may
 * have crashed before its sync.
 */
export async function makeFolder(host: DiskHost, folder: string): Promise<void> {
  await orNull(["EEXIST"], () => waitForRoom(host, () => host.disk.mkdir(folder)));
  await host.disk.syncDir("/");
}

/** Returns the names in a folder, or null if the folder does not exist. */
export function listFolder(disk: Disk, path: string): Promise<readonly string[] | null> {
  return orNull(["ENOENT", "ENOTDIR"], () => disk.list(path));
}

/** Removes a file if it exists. */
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

/**
 * Runs `work`, and exits the process if it fails with DiskError. The returned promise then never settles, like all
 * promises of a process that has exited.
 */
export async function orExit<T>(host: Host, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    host.exit(`The disk failed: ${error.message}`);
    return new Promise(() => undefined);
  }
}
