/**
 * Simulates `mmap`. WebAssembly has no virtual memory, so Go allocates a buffer, and the kernel copies the file and all
 * its later changes into that. Writes to the buffer cannot be detected, so a shared mapping must be read-only.
 */
import { readCache } from "../../../../sim/disk/file-data.ts";
import type { FileNode, Node } from "../../../../sim/disk/names.ts";
import type { SystemFiles } from "../../../../sim/disk/system-calls.ts";
import { ERRNO } from "./abi.ts";
import type { Calls, Task } from "./task.ts";
import type { DiskFile, Volume } from "./volume.ts";

type Mapping = {
  /** The mapped file, or null for anonymous memory. */
  readonly file: DiskFile | null;
  readonly offset: number;
  readonly length: number;
  /** The number of bytes at the start of the mapping that are backed by real memory. At most `length`. */
  readonly backed: number;
  /**
   * True if changes to the file are copied into the mapping. False for a writable private mapping, which keeps its own
   * bytes.
   */
  readonly followsFile: boolean;
};

/**
 * Maximum memory allocated for a file mapping. Databases map gigabytes for a small file, but may read only within the
 * file.
 */
const FILE_BYTES_MAX = 64 << 20;
const ANONYMOUS_BYTES_MAX = 512 << 20;
const PAGE_BYTES = 4096;
const WRITABLE = 2;
const SHARED = 1;
const FIXED = 0x10;
const ANONYMOUS = 0x20;
const DONT_NEED = 4;
const megabytes = (bytes: number): string => `${Math.ceil(bytes / (1 << 20))} MB`;

export class Mappings {
  readonly #task: Task;
  readonly #byAddress = new Map<number, Mapping>();

  constructor(task: Task) {
    this.#task = task;
  }

  calls(volume: Volume): Calls {
    const task = this.#task;
    return {
      // Returns how many bytes Go must allocate for a mapping. Go calls it before `mmap`.
      mappingBytes: (length, _protection, flags, _descriptor, offset) => {
        if (length <= 0 || offset < 0 || offset % PAGE_BYTES !== 0) return ERRNO.EINVAL;
        if ((flags & ANONYMOUS) === 0) return Math.min(length, FILE_BYTES_MAX);
        if (length <= ANONYMOUS_BYTES_MAX) return length;
        return task.refuse(
          `asked the system call mmap for ${megabytes(length)} of memory, and the limit is ${megabytes(ANONYMOUS_BYTES_MAX)}`,
          "Configure the program to reserve less.",
        );
      },
      mmap: (address, length, protection, flags, descriptor, offset) => {
        if ((flags & FIXED) !== 0)
          return task.refuse("made the system call mmap with MAP_FIXED, which is not simulated");
        if ((flags & ANONYMOUS) !== 0) return this.#mapAnonymous(address, length);
        const file = volume.fileOf(descriptor);
        const isSharedWritable = (protection & WRITABLE) !== 0 && (flags & SHARED) !== 0;
        if (!file.open.isReadable || (isSharedWritable && !file.open.isWritable)) return ERRNO.EACCES;
        if (file.node.isDirectory) return ERRNO.ENODEV;
        if (isSharedWritable)
          return task.refuse(
            `mapped ${file.open.path} for writing with the system call mmap, and only read-only shared mappings are simulated`,
            "Configure the program to write its files with ordinary calls.",
          );
        const backed = Math.min(length, FILE_BYTES_MAX);
        const mapping = { file, offset, length, backed, followsFile: (protection & WRITABLE) === 0 };
        return file.submit("read", (files) => this.#load(files, volume, address, mapping));
      },
      munmap: (address, length) => {
        if (this.#byAddress.get(address)?.length !== length)
          return task.refuse("unmapped a part of a mapping with the system call munmap, which is not simulated");
        this.#byAddress.delete(address);
        return 0;
      },
      madvise: (address, length, advice) => {
        for (const [start, { file, backed }] of this.#byAddress)
          if (advice === DONT_NEED && file === null && address >= start && address + length <= start + backed)
            task.memory.bytes(address, length).fill(0);
        return 0;
      },
      // These calls do nothing, because memory is never swapped out and no mapping has changes to write back.
      ...Object.fromEntries(["msync", "mlock", "munlock", "mlockall", "munlockall"].map((name) => [name, () => 0])),
    };
  }

  /** Updates a file's mappings after its bytes from `start` to `end`, or its size, have changed. */
  refresh(node: Node, start: number, end: number): void {
    for (const [address, mapping] of this.#byAddress) {
      if (mapping.file?.node !== node || !mapping.followsFile || node.isDirectory) continue;
      this.#checkLimit(mapping, node);
      const from = Math.max(start, mapping.offset);
      const to = Math.min(end, mapping.offset + mapping.backed);
      if (from >= to) continue;
      const view = this.#task.memory.bytes(address + from - mapping.offset, to - from);
      const bytes = readCache(node.data, from, to - from);
      view.fill(0, bytes.length).set(bytes);
    }
  }

  #mapAnonymous(address: number, length: number): number {
    this.#byAddress.set(address, { file: null, offset: 0, length, backed: length, followsFile: false });
    return address;
  }

  /** Copies a file into its new mapping. It skips holes, because memory that is never touched costs nothing. */
  #load(files: SystemFiles, volume: Volume, address: number, mapping: Mapping & { file: DiskFile }): number {
    const file = volume.boot.descriptors.file(mapping.file.handle);
    const { pageBytes } = files.space();
    const last = Math.min(file.node.data.size, mapping.offset + mapping.backed);
    for (const page of [...file.node.data.pages.keys()]) {
      const end = Math.min((page + 1) * pageBytes, last);
      for (let at = Math.max(page * pageBytes, mapping.offset); at < end; ) {
        const bytes = files.read(file, at, end - at);
        at += this.#task.memory.scatter([[address + at - mapping.offset, end - at]], bytes);
      }
    }
    this.#checkLimit(mapping, file.node);
    this.#byAddress.set(address, mapping);
    return address;
  }

  #checkLimit({ file, offset, length, backed }: Mapping, { data }: FileNode): void {
    if (backed === length || data.size <= offset + backed) return;
    this.#task.refuse(
      `mapped ${file?.open.path} with the system call mmap, and its ${megabytes(data.size)} exceed the limit of ${megabytes(FILE_BYTES_MAX)} for a mapping`,
      "Store less data in one run, or configure the program to allocate smaller files.",
    );
  }
}
