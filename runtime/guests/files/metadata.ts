/**
 * Reads and changes the metadata of files as Linux does: their times, modes and owners. The user is always root, so a
 * file's mode can forbid executing it, but never reading or writing it.
 */
import type { FileStatus, FileTimes, SystemFiles } from "../../../sim/disk/system-calls.ts";
import type { DiskError, Host } from "../../../sim/host.ts";
import { constants } from "../platform/constants.ts";
import { NULL_PATH, STDIN_PATH } from "./descriptors.ts";
import { LinuxError } from "./linux-error.ts";
import type { FileOperation, FilesOfBoot } from "./operations.ts";
import { parentOf } from "./paths.ts";

type Subject = Parameters<SystemFiles["touch"]>[0];

/** The bits of a mode that `chmod` sets: the permissions, setuid, setgid and the sticky bit. */
const MODE_BITS = 0o7777;
const EXECUTE_BITS = 0o111;
/** The period of the timer of most distributions' kernels. */
const TICK_MS = 4;

/**
 * Returns the time that a file gets now, in milliseconds. Linux takes it from a clock that advances only at its timer's
 * ticks, so it can be before an earlier `Date.now()`, and two writes can have the same time.
 */
export function fileTimeMs({ clock }: Host): number {
  return Math.floor(clock.wallUs() / 1000 / TICK_MS) * TICK_MS;
}

/** Returns the bytes that a program reads from the null device or from standard input. Undefined for any other path. */
export function deviceBytes({ stdin }: FilesOfBoot, path: string): Uint8Array | undefined {
  return path === NULL_PATH ? new Uint8Array(0) : path === STDIN_PATH ? stdin : undefined;
}

/**
 * Returns the status of a file on the simulated disk, of a device, or of a read-only file of the guest's project or
 * packages. Throws DiskError if the path does not exist.
 */
export function statusOf(files: SystemFiles, boot: FilesOfBoot, path: string): FileStatus {
  try {
    return files.status(path);
  } catch (error) {
    const device = deviceBytes(boot, path);
    const found = device ? { isDirectory: false, size: device.length } : boot.assets.status(path);
    if (found === undefined) throw error;
    return { isDirectory: found.isDirectory, size: found.size, isLinked: true, times: null };
  }
}

export function isMissing(files: SystemFiles, path: string): boolean {
  try {
    files.status(path);
    return false;
  } catch (error) {
    return (error as DiskError).code === "ENOENT";
  }
}

/**
 * Copies a read-only file of the guest's project or packages to the simulated disk, so that the guest can change it. A
 * directory is created without its entries.
 */
export function putOnDisk({ assets }: Pick<FilesOfBoot, "assets">, path: string): void {
  if (assets.status(path)?.isDirectory) assets.copyParents(`${path}/.`);
  else assets.copy(path);
}

/** Sets the metadata of a new file or directory, and the times of its parent. The umask is applied to `mode`. */
export function created(
  files: SystemFiles,
  boot: FilesOfBoot,
  of: Subject,
  mode: number,
  more: Partial<FileTimes> = {},
): void {
  const now = boot.nowMs();
  const times = { accessedMs: now, modifiedMs: now, changedMs: now, bornMs: now };
  const inode = boot.newInode && { inode: boot.newInode() };
  files.touch(of, { ...times, ...inode, mode: mode & MODE_BITS & ~boot.umask(), ...more });
  const path = typeof of === "string" ? of : of.path;
  if (boot.reusesInodes) files.reuseInode(path);
  modified(files, boot, parentOf(path));
}

/** Sets the times of a file or directory whose contents have changed. */
export function modified(files: SystemFiles, boot: FilesOfBoot, of: Subject): void {
  const now = boot.nowMs();
  files.touch(of, { modifiedMs: now, modifiedNs: 0, changedMs: now });
}

/** Implements `access`. Root may read and write every file, and may execute one that any user may execute. */
export function access(files: SystemFiles, boot: FilesOfBoot, path: string, wanted = 0): void {
  const status = statusOf(files, boot, path);
  if ((wanted & constants.X_OK) === 0 || status.isDirectory) return;
  // Treat a file without a stored mode, such as a file of the guest's project or packages, as executable.
  if (((status.times?.mode ?? EXECUTE_BITS) & EXECUTE_BITS) === 0)
    throw new LinuxError("EACCES", `${path} is not executable`);
}

/** Changes the metadata of a path or of an open descriptor, which also advances the change time. */
function change(files: SystemFiles, boot: FilesOfBoot, of: string | number, changes: Partial<FileTimes>): void {
  const descriptor = typeof of === "number" ? boot.descriptors.find(of) : { path: of, is: {} };
  if (descriptor === null || deviceBytes(boot, descriptor.path) !== undefined) return;
  const { is, path } = descriptor;
  const subject = "file" in is ? is.file : "directory" in is ? is.directory : path;
  if (subject === path) putOnDisk(boot, path);
  files.touch(subject, { ...changes, changedMs: boot.nowMs() });
}

const utimes: FileOperation["work"] = (files, boot, of, accessed, modified) =>
  change(files, boot, of, { accessedMs: accessed * 1000, accessedNs: 0, modifiedMs: modified * 1000, modifiedNs: 0 });

const chmod: FileOperation["work"] = (files, boot, of, mode) => change(files, boot, of, { mode: mode & MODE_BITS });

/** Implements `chown`. A `uid` or `gid` of -1 leaves the owner or the group unchanged. */
const chown: FileOperation["work"] = (files, boot, of, uid, gid) =>
  change(files, boot, of, { ...((uid | 0) !== -1 && { uid }), ...((gid | 0) !== -1 && { gid }) });

export const METADATA_OPERATIONS: { readonly [name: string]: FileOperation } = {
  access: { name: "size", arity: 2, paths: 1, work: access },
  utimes: { name: "size", arity: 3, paths: 1, systemCall: "utime", work: utimes },
  lutimes: { name: "size", arity: 3, paths: 1, systemCall: "lutime", follows: () => false, work: utimes },
  futimes: { name: "size", arity: 3, paths: 0, systemCall: "futime", work: utimes },
  chmod: { name: "size", arity: 2, paths: 1, work: chmod },
  fchmod: { name: "size", arity: 2, paths: 0, work: chmod },
  chown: { name: "size", arity: 3, paths: 1, work: chown },
  lchown: { name: "size", arity: 3, paths: 1, follows: () => false, work: chown },
  fchown: { name: "size", arity: 3, paths: 0, work: chown },
};
