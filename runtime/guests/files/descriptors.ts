/** Open files of one boot, by number. */
import { DiskError } from "../../../sim/host.ts";
import type { OpenDirectory, OpenFile } from "../../../sim/disk/file-system.ts";

export type Descriptor = {
  readonly path: string;
  /** A file of the simulated disk, the bytes of an installed one, or a directory. */
  readonly is: { readonly file: OpenFile } | { readonly bytes: Uint8Array } | { readonly directory: OpenDirectory };
  readonly isAppending: boolean;
  readonly isReadable: boolean;
  readonly isWritable: boolean;
  /** Opened with O_SYNC or O_DSYNC: a write is durable when it returns. */
  readonly isSynchronous: boolean;
  /** Not O_SYNC, but at most O_DSYNC. */
  readonly isDataOnly?: boolean;
  /** With O_DIRECT, positions and lengths must be multiples of DIRECT_BYTES. */
  isDirect?: boolean;
  position: number;
};

/** The first three are the standard streams. */
const FIRST = 3;

export const STDIN_PATH = "/dev/stdin";
/** The logical block size of most devices. */
export const DIRECT_BYTES = 512;

export class Descriptors {
  /** The bytes of the latest write to any file. */
  written: readonly [start: number, end: number] = [0, 0];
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

  /** Throws DiskError EBADF. */
  get(number: number): Descriptor {
    const found = this.#open.get(number);
    if (found === undefined) throw new DiskError("EBADF", `there is no open file ${number}`);
    return found;
  }

  /** Throws DiskError EBADF unless it is a file of the simulated disk. */
  file(number: number): OpenFile {
    const { is, path } = this.get(number);
    if ("file" in is) return is.file;
    throw new DiskError("directory" in is ? "EISDIR" : "EBADF", `${path} cannot be changed`);
  }

  /** Null unless it is a file that was opened with O_SYNC or O_DSYNC. */
  synchronous(number: number): { readonly file: OpenFile; readonly isDataOnly: boolean } | null {
    const { is, isSynchronous, isDataOnly = false } = this.#open.get(number) ?? {};
    return isSynchronous && is !== undefined && "file" in is ? { file: is.file, isDataOnly } : null;
  }

  /** Throws DiskError EBADF unless it is open or a standard stream. */
  require(number: number): void {
    if (number >= FIRST) this.get(number);
  }

  close(number: number): Descriptor {
    const closed = this.get(number);
    this.#open.delete(number);
    return closed;
  }

  pathOf(number: number): string {
    return this.#open.get(number)?.path ?? "/";
  }
}
