/**
 * Implements hard and symbolic links. The disk stores a symbolic link as an empty file with the target in its metadata,
 * as ext4 does for a short target. The disk never follows a link, so a path is resolved before each call.
 */
import type { SystemFiles } from "../../../sim/disk/system-calls.ts";
import { hashText } from "../../../sim/hash.ts";
import { DiskError } from "../../../sim/host.ts";
import { checkPathLength, LinuxError } from "./linux-error.ts";
import { created, isMissing, modified, statusOf } from "./metadata.ts";
import type { FileOperation, FilesOfBoot } from "./operations.ts";
import { bytesOfPath, canonical, parentOf } from "./paths.ts";

/** The number of links that Linux follows in one path. */
const FOLLOWED_MAX = 40;
const PARENT = /\/\.\.(?=\/|$)/;

/**
 * Returns the canonical form of an absolute path, with its symbolic links replaced by their targets. A link in the last
 * component is replaced only if `followsLast` is true. As on Linux, ".." after a link means the parent of its target.
 */
export function resolveLinks(files: Pick<SystemFiles, "firstLink">, path: string, followsLast: boolean): string {
  for (let rest = path, followed = 0; ; ) {
    const end = PARENT.exec(rest)?.index ?? rest.length;
    const head = canonical(rest.slice(0, end), "/");
    const tail = rest.slice(end);
    const link = files.firstLink(followsLast || tail !== "" ? head : parentOf(head));
    if (link === null && tail === "") return head;
    if (link === null) rest = parentOf(head) + tail.slice("/..".length);
    else if (++followed > FOLLOWED_MAX) throw new LinuxError("ELOOP", `${path} has too many symbolic links`);
    else {
      const base = link.target.startsWith("/") ? "" : `${parentOf(link.path)}/`;
      rest = base + link.target + head.slice(link.path.length) + tail;
    }
  }
}

function link(files: SystemFiles, boot: FilesOfBoot, from: string, to: string): void {
  for (const path of [from, to]) boot.assets.copy(path);
  const { isDirectory, times } = files.status(from);
  if (isDirectory && isMissing(files, to)) throw new LinuxError("EPERM", `${from} is a directory`);
  files.link(from, to);
  // Store the file's inode number, so that both hard links report the same number. A file of the project has none
  // stored yet, and its number is the hash of its original path.
  files.touch(to, { changedMs: boot.nowMs(), inode: times?.inode ?? hashText(from).lo >>> 0 });
  modified(files, boot, parentOf(to));
}

function symlink(files: SystemFiles, boot: FilesOfBoot, path: string, target: string): void {
  checkPathLength(target);
  if (boot.assets.status(path) !== undefined) throw new DiskError("EEXIST", `${path} exists`);
  boot.assets.copyParents(path);
  const file = files.open(path, { create: true, exclusive: true });
  created(files, boot, file, 0, { mode: 0o777, linkTarget: target });
  files.close(file);
}

function readlink(files: SystemFiles, boot: FilesOfBoot, path: string, encoding?: BufferEncoding | "buffer"): unknown {
  statusOf(files, boot, path);
  const found = files.firstLink(path);
  if (found === null) throw new DiskError("EINVAL", `${path} is not a symbolic link`);
  files.stamp(path, "read", boot.nowMs());
  const bytes = bytesOfPath(found.target);
  return encoding === "buffer" ? bytes : bytes.toString(encoding ?? "utf8");
}

export const LINK_OPERATIONS: { readonly [name: string]: FileOperation } = {
  link: { name: "open", arity: 2, paths: 2, follows: () => false, work: link },
  // This operation takes the link's path first and its target second. binding.ts swaps Node's arguments accordingly.
  symlink: { name: "open", arity: 3, paths: 1, follows: () => false, work: symlink },
  readlink: { name: "size", arity: 2, paths: 1, follows: () => false, work: readlink },
};
