/** Implements the Linux system calls that take the descriptor of a file or directory. */
import type { SystemFiles } from "../../../../sim/disk/system-calls.ts";
import { bytesOfPath, canonical } from "../../files/paths.ts";
import { ERRNO, FILE_TYPE } from "./abi.ts";
import type { Span } from "./memory.ts";
import { inodeOf, socketNodes, storeSpace, storeStatus, storeType } from "./status.ts";
import type { Calls, Task } from "./task.ts";
import { DiskFile, type Volume } from "./volume.ts";

const KEEP_SIZE = 1;
/** Field offsets and `d_type` values of `struct linux_dirent64`. */
const ENTRY = { lengthAt: 16, typeAt: 18, nameAt: 19, directory: 4, regular: 8, socket: 12 } as const;

export function fileCalls(task: Task, volume: Volume): Calls {
  const { memory } = task;
  /**
   * Defines a system call for files on disk. For other descriptors, such as pipes and sockets, the call returns
   * `otherwise`.
   */
  const onFile =
    (otherwise: number, call: (file: DiskFile, a: number, b: number, c: number) => number): Calls[string] =>
    (descriptor, a, b, c) => {
      const { resource } = task.get(descriptor);
      return resource instanceof DiskFile ? call(resource, a, b, c) : otherwise;
    };
  const positioned = (call: (file: DiskFile, address: number, count: number, position: number) => number) =>
    onFile(ERRNO.ESPIPE, (file, address, count, at) => (at < 0 ? ERRNO.EINVAL : call(file, address, count, at)));
  const sync = (name: string): Calls[string] =>
    onFile(ERRNO.EINVAL, (file) => file.submit("sync", (files) => volume.operate(files, name, file.handle)));
  const write = (file: DiskFile, from: readonly Span[], position: number): number =>
    file.accepts(from) ? file.write(memory.gather(from), position) : ERRNO.EINVAL;
  const advice = onFile(ERRNO.ESPIPE, () => 0);
  const seek = onFile(ERRNO.ESPIPE, (file, offset, whence) => {
    const base = [0, file.open.position, sizeOf(file)][whence];
    if (base === undefined) return task.decline("lseek to data or to a hole", ERRNO.EINVAL);
    if (base + offset < 0) return ERRNO.EINVAL;
    if (whence === 0) file.unlisted = null;
    file.open.position = base + offset;
    return file.open.position;
  });
  return {
    pread64: positioned((file, address, length, at) => file.read([[address, length]], at)),
    pwrite64: positioned((file, address, length, at) => write(file, [[address, length]], at)),
    preadv: positioned((file, address, count, at) => file.read(memory.spans(address, count), at)),
    pwritev: positioned((file, address, count, at) => write(file, memory.spans(address, count), at)),
    lseek: (...args) => (task.get(args[0]).resource.type === FILE_TYPE.device ? 0 : seek(...args)),
    fsync: sync("fsync"),
    fdatasync: sync("fdatasync"),
    // These calls guarantee nothing about durability, so they can do nothing.
    ...{ sync_file_range: advice, fadvise64: advice, readahead: advice },
    ftruncate: onFile(ERRNO.EINVAL, (file, size) =>
      file.submit("truncate", (files) => resize(volume, files, file, size)),
    ),
    fallocate: onFile(ERRNO.ESPIPE, (file, mode, offset, length) => {
      if (offset < 0 || length <= 0) return ERRNO.EINVAL;
      if (!file.open.isWritable) return ERRNO.EBADF;
      if ((mode & ~KEEP_SIZE) !== 0) return task.decline(`fallocate with the mode ${mode}`, ERRNO.ENOTSUP);
      const isGrowing = (): boolean => mode !== KEEP_SIZE && sizeOf(file) < offset + length;
      return file.submit("truncate", (files) => isGrowing() && resize(volume, files, file, offset + length));
    }),
    flock: onFile(ERRNO.EINVAL, (file, operation) => volume.locks.flock(file, operation)),
    fstat: (descriptor, address) => {
      const { resource: file } = task.get(descriptor);
      if (!(file instanceof DiskFile)) return storeType(memory, address, file.type);
      const numbers = (files: SystemFiles): unknown => volume.operate(files, "fstat", file.handle);
      return file.submit("size", (files) => storeStatus(volume, address, file.node, numbers(files)));
    },
    fstatfs: onFile(ERRNO.EINVAL, (file, address) => file.submit("size", (files) => storeSpace(task, address, files))),
    getdents64: onFile(ERRNO.ENOTDIR, (file, address, length) =>
      file.submit("list", (files) => list(volume, files, file, [address, length])),
    ),
    fchdir: onFile(ERRNO.ENOTDIR, ({ folder }) => {
      volume.directory = folder ?? volume.directory;
      return folder === null ? ERRNO.ENOTDIR : 0;
    }),
    // Modes and owners are not simulated.
    ...{ fchmod: onFile(0, () => 0), fchown: onFile(0, () => 0) },
  };
}

const sizeOf = ({ node }: DiskFile): number => (node.isDirectory ? 0 : node.data.size);

export function resize(volume: Volume, files: SystemFiles, file: DiskFile, size: number): void {
  const before = sizeOf(file);
  volume.operate(files, "ftruncate", file.handle, size);
  volume.mappings.refresh(file.node, size, before);
}

function list(volume: Volume, files: SystemFiles, file: DiskFile, [address, length]: [number, number]): number {
  const { memory } = volume.task;
  const { path } = file;
  file.unlisted ??= files.inStoredOrder(files.list(path), String).toReversed();
  let used = 0;
  for (const names = file.unlisted; names.length > 0; names.pop()) {
    const node = volume.nodeAt(canonical(names.at(-1)!, path));
    if (node === null) continue;
    const name = bytesOfPath(names.at(-1)!);
    const size = (ENTRY.nameAt + name.length + 8) & ~7;
    if (used + size > length) return used || ERRNO.EINVAL;
    memory.setFields(address + used, size, [inodeOf(volume, node)]);
    memory.view.setUint16(address + used + ENTRY.lengthAt, size, true);
    const type = node.isDirectory ? ENTRY.directory : socketNodes.has(node) ? ENTRY.socket : ENTRY.regular;
    memory.view.setUint8(address + used + ENTRY.typeAt, type);
    memory.bytes(address + used + ENTRY.nameAt, name.length).set(name);
    used += size;
  }
  return used;
}
