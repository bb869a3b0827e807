/**
 * Wraps a host's disk so that creating, renaming and writing wait while it is full. It is for storage engines that
 * would otherwise stop at ENOSPC.
 */
import type { Disk, File } from "../../sim/host.ts";
import { type DiskHost, waitForRoom, writeAt } from "./files.ts";

export function diskWaitingForSpace(host: DiskHost): Disk {
  const { disk } = host;
  const wrap = (file: File): File => ({
    path: file.path,
    read: (range) => file.read(range),
    write: (offset, bytes) => writeAt(host, file, offset, bytes),
    writeAndSync: (offset, bytes) => writeAt(host, file, offset, bytes).then(() => file.sync()),
    // An append is not retried, because a failed attempt may have written some of the bytes.
    append: (bytes) => file.append(bytes),
    truncate: (length) => file.truncate(length),
    sync: () => file.sync(),
    size: () => file.size(),
    close: () => file.close(),
  });
  return {
    open: (path, options) => waitForRoom(host, () => disk.open(path, options)).then(wrap),
    rename: (from, to) => waitForRoom(host, () => disk.rename(from, to)),
    unlink: (path) => disk.unlink(path),
    mkdir: (path) => waitForRoom(host, () => disk.mkdir(path)),
    rmdir: (path) => disk.rmdir(path),
    list: (path) => disk.list(path),
    syncDir: (path) => disk.syncDir(path),
    ...(disk.freeBytes && { freeBytes: disk.freeBytes }),
  };
}
