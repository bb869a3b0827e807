/** An open file of a guest, to which a file descriptor number refers. */
import { DiskError } from "../../../sim/host.ts";
import type { FileNames, OpenDirectory, OpenFile } from "../../../sim/disk/file-system.ts";

export type Descriptor = {
  readonly path: string;
  /** The open object: a file on the simulated disk, the read-only contents of an installed file, or a directory. */
  readonly is: { readonly file: OpenFile } | { readonly bytes: Uint8Array } | { readonly directory: OpenDirectory };
  readonly isAppending: boolean;
  readonly isReadable: boolean;
  readonly isWritable: boolean;
  /** True if the file was opened with O_SYNC or O_DSYNC, so that a write is durable when it returns. */
  readonly isSynchronous: boolean;
  /** True unless opened with O_SYNC. A synchronous write then has only the guarantee of O_DSYNC. */
  readonly isDataOnly?: boolean;
  /** True if the file has O_DIRECT, so that positions and lengths must be multiples of DIRECT_BYTES. */
  isDirect?: boolean;
  position: number;
};

/** The lowest descriptor number for files. Numbers 0 to 2 are the standard streams. */
const FIRST = 3;

export const STDIN_PATH = "/dev/stdin";
export const NULL_PATH = "/dev/null";
/** The alignment that O_DIRECT requires: the logical block size of most devices. */
export const DIRECT_BYTES = 512;

export class Descriptors {
  /** The byte range of the most recent write to any file, which a synchronous write then syncs. */
  written: readonly [start: number, end: number] = [0, 0];
  /** The number of files and directories that this boot has created. Their inode numbers are derived from it. */
  createdCount = 0;
  readonly #open: Map<number, Descriptor> = new Map();

  constructor(stdin?: Uint8Array) {
    if (stdin === undefined) return;
    const mode = { isAppending: false, isReadable: true, isWritable: false, isSynchronous: false };
    this.#open.set(0, { path: STDIN_PATH, is: { bytes: stdin }, ...mode, position: 0 });
  }

  add(descriptor: Omit<Descriptor, "position">): number {
    let number = FIRST;
    while (this.#open.has(number)) number++;
    this.#open.set(number, { ...descriptor, position: 0 });
    return number;
  }

  /** Returns the open descriptor with this number. Throws a DiskError with EBADF if there is none. */
  get(number: number): Descriptor {
    const found = this.#open.get(number);
    if (found === undefined) throw new DiskError("EBADF", `there is no open file ${number}`);
    return found;
  }

  /**
   * Returns the simulated disk's file behind a descriptor. Throws EISDIR for a directory, and EBADF for anything else.
   */
  file(number: number): OpenFile {
    const { is, path } = this.get(number);
    if ("file" in is) return is.file;
    throw new DiskError("directory" in is ? "EISDIR" : "EBADF", `${path} cannot be changed`);
  }

  /** Returns the file behind a descriptor that was opened with O_SYNC or O_DSYNC, and null for any other descriptor. */
  synchronous(number: number): { readonly file: OpenFile; readonly isDataOnly: boolean } | null {
    const { is, isSynchronous, isDataOnly = false } = this.#open.get(number) ?? {};
    return isSynchronous && is !== undefined && "file" in is ? { file: is.file, isDataOnly } : null;
  }

  /** Returns the descriptor with this number, as `get` does, but returns null for stdin, stdout and stderr. */
  find(number: number): Descriptor | null {
    return number < FIRST ? null : this.get(number);
  }

  close(number: number): Descriptor {
    const closed = this.get(number);
    this.#open.delete(number);
    return closed;
  }

  /** Returns a function that restores the open descriptors, their positions and `createdCount` to what they are now. */
  save(): () => void {
    const saved = [...this.#open].map(([number, descriptor]) => ({
      number,
      descriptor,
      position: descriptor.position,
    }));
    const { createdCount } = this;
    return () => {
      this.createdCount = createdCount;
      this.#open.clear();
      for (const { number, descriptor, position } of saved)
        this.#open.set(number, Object.assign(descriptor, { position }));
    };
  }

  /** Returns the file names that the trace shows for the operation `name`. Paths in its arguments must be canonical. */
  namesOf(name: string, [first, second]: readonly unknown[]): FileNames | undefined {
    if (name === "rename") return { to: second as string };
    const is = this.#open.get(first as number)?.is;
    return is !== undefined && "file" in is ? is.file.names : undefined;
  }

  pathOf(number: number): string {
    return this.#open.get(number)?.path ?? "/";
  }
}
