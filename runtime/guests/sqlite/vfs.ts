/**
 * Implements SQLite's VFS, its interface to the operating system (sqlite.org/vfs.html). It writes and syncs like
 * SQLite's Unix VFS. A host runs one process, so file locks and the WAL index are kept in memory.
 */
import { memoryFiles, type SqliteFile, type SqliteFiles } from "./files.ts";
import { type Callback, Wasm } from "./wasm.ts";

export type System = { readonly files: SqliteFiles; nowMs(): number; randomByte(): number };

type Open = {
  readonly path: string;
  readonly file: SqliteFile;
  readonly isMain: boolean;
  /** True for a newly created journal or write-ahead log until its first sync, which also syncs its directory. */
  isNameUnsynced: boolean;
  lock: number;
  /** Bit masks of this open file's shared and exclusive locks on the WAL index. Null unless it has mapped the index. */
  index: { shared: number; exclusive: number } | null;
};

const OK = 0;
const BUSY = 5;
const IOERR = 10;
const NOTFOUND = 12;
const FULL = 13;
const CANTOPEN = 14;
const IO = { read: 1, shortRead: 2, write: 3, sync: 4, syncFolder: 5, truncate: 6, size: 7, delete: 10, access: 13 };
const SHARED = 1;
const RESERVED = 2;
const PENDING = 3;
const EXCLUSIVE = 4;
const OPEN = { readWrite: 2, create: 4, main: 0x100, journals: 0x800 | 0x4000 | 0x80000 };
const INDEX = { unlock: 1, shared: 4 };
const POWERSAFE_OVERWRITE = 0x1000;
/** Offset of the byte in a database's header that is 2 if the database is in WAL mode. */
export const WAL_AT = 18;
const JULIAN_EPOCH_MS = 210_866_760_000_000n;
const PATH_MAX = 512;

export class Vfs {
  readonly wasm: Wasm = new Wasm();
  /** The paths of the databases that are in WAL mode, according to their headers. */
  readonly walDatabases: Set<string> = new Set();
  /**
   * Total time that SQLite has requested to sleep while waiting for a lock. The sleeps return at once, and take no
   * virtual time.
   */
  sleptUs = 0;
  readonly #system: System;
  readonly #open: Map<number, Open> = new Map();
  /** The address and size of each memory region of a WAL index, keyed by database path. */
  readonly #regions: Map<string, (readonly [number, number])[]> = new Map();

  constructor(system: System) {
    this.#system = system;
    const { wasm } = this;
    const struct = (words: readonly number[]): number => {
      const at = wasm.allocate(4 * words.length);
      for (const [i, word] of words.entries()) wasm.setInt(at + 4 * i, word);
      return at;
    };
    const pointers = (all: readonly (readonly [string, Callback] | null)[]): number[] =>
      all.map((each) => (each === null ? 0 : wasm.pointerTo(...each)));
    const methods = struct([2, ...pointers([...this.#fileMethods(), ...this.#indexMethods()])]);
    const name = struct([Buffer.from("sim\0").readInt32LE()]);
    wasm.c["vfs_register"](struct([2, 4, PATH_MAX, 0, name, 0, ...pointers(this.#systemMethods(methods))]), 1);
  }

  /** True if any connection is in a transaction on the database, or otherwise keeps it locked. */
  isLocked(path: string): boolean {
    return this.#openAt(path).some(({ lock, index }) =>
      index === null ? lock > 0 : lock > SHARED || index.shared + index.exclusive > 0,
    );
  }

  /** Zeroes a database's WAL index, so that SQLite rebuilds it from the log. No connection may be in a transaction. */
  forgetIndex(path: string): void {
    for (const [at, size] of this.#regions.get(path) ?? []) this.wasm.bytes.fill(0, at, at + size);
  }

  #openAt(path: string): Open[] {
    return [...this.#open.values()].filter((open) => open.path === path);
  }

  #systemMethods(methods: number): (readonly [string, Callback] | null)[] {
    const { wasm } = this;
    const { files, nowMs, randomByte } = this.#system;
    const open = (_vfs: number, name: number, at: number, flags: number, granted: number): number => {
      wasm.setInt(at, 0);
      const path = wasm.text(name) ?? `temporary ${at}`;
      const mode = flags & OPEN.create ? "create" : flags & OPEN.readWrite ? "write" : "read";
      return attempt(CANTOPEN, () => {
        const file = (name === 0 ? memoryFiles(new Map()) : files).open(path, mode);
        const isNameUnsynced = name !== 0 && mode === "create" && (flags & OPEN.journals) !== 0;
        this.#open.set(at, { path, file, isMain: (flags & OPEN.main) !== 0, isNameUnsynced, lock: 0, index: null });
        wasm.setInt(at, methods);
        if (granted !== 0) wasm.setInt(granted, flags);
      });
    };
    const remove = (_vfs: number, name: number, syncsFolder: number): number =>
      attempt(ioError("delete"), () => files.remove(wasm.text(name)!)) ||
      (syncsFolder & 1 && attempt(ioError("syncFolder"), () => files.syncFolderOf(wasm.text(name)!)));
    // As in SQLite's Unix VFS, an existence check treats an empty file as missing.
    const access = (_vfs: number, name: number, flags: number, result: number): number =>
      attempt(ioError("access"), () => {
        const size = files.sizeOf(wasm.text(name)!);
        wasm.setInt(result, Number(size !== null && (size > 0 || flags !== 0)));
      });
    const resolve = (_vfs: number, name: number, room: number, result: number): number => {
      const path = Buffer.from(`${files.resolve(wasm.text(name)!)}\0`);
      if (path.length <= room) wasm.bytes.set(path, result);
      return path.length <= room ? OK : CANTOPEN;
    };
    const random = (_vfs: number, length: number, at: number): number => {
      wasm.bytes.set(Array.from({ length }, randomByte), at);
      return length;
    };
    const sleep = (_vfs: number, us: number): number => {
      this.sleptUs += us;
      return us;
    };
    const now = (_vfs: number, at: number): void =>
      void wasm.bytes.writeBigInt64LE(JULIAN_EPOCH_MS + BigInt(Math.floor(nowMs())), at);
    return [
      ["iiiiii", open],
      ["iiii", remove],
      ["iiiii", access],
      ["iiiii", resolve],
      ...[null, null, null, null],
      ["iiii", random],
      ["iii", sleep],
      ...[null, null],
      ["iii", now],
    ];
  }

  #fileMethods(): (readonly [string, Callback])[] {
    const { wasm } = this;
    const on =
      (failure: number, act: (open: Open, ...args: never[]) => unknown): Callback =>
      (at: number, ...args: never[]) =>
        attempt(failure, () => act(this.#open.get(at)!, ...args));
    const noteMode = ({ isMain, path }: Open, bytes: Buffer, offset: bigint): void => {
      if (isMain && offset === 0n) this.walDatabases[bytes[WAL_AT] === 2 ? "add" : "delete"](path);
    };
    const close = (at: number): number => {
      const { file } = this.#open.get(at)!;
      this.#open.delete(at);
      return attempt(OK, () => file.close());
    };
    const read = (open: Open, at: number, length: number, offset: bigint): number => {
      const into = wasm.bytes.subarray(at, at + length);
      const count = open.file.read(into, Number(offset));
      noteMode(open, into.fill(0, count), offset);
      return count === length ? OK : ioError("shortRead");
    };
    const write = (open: Open, at: number, length: number, offset: bigint): void => {
      const bytes = wasm.bytes.subarray(at, at + length);
      open.file.write(bytes, Number(offset));
      noteMode(open, bytes, offset);
    };
    const sync = (open: Open): void => {
      open.file.sync();
      // Ignore a failure to sync the directory, as SQLite's Unix VFS does.
      if (open.isNameUnsynced) attempt(OK, () => this.#system.files.syncFolderOf(open.path));
      open.isNameUnsynced = false;
    };
    const isReserved = ({ path }: Open): boolean => this.#openAt(path).some(({ lock }) => lock >= RESERVED);
    const size = ({ file }: Open, at: number): void => void wasm.bytes.writeBigInt64LE(BigInt(file.size()), at);
    return [
      ["ii", close],
      ["iiiij", on(ioError("read"), read)],
      ["iiiij", on(ioError("write"), write)],
      ["iij", on(ioError("truncate"), ({ file }, length: bigint) => file.truncate(Number(length)))],
      ["iii", on(ioError("sync"), sync)],
      ["iii", on(ioError("size"), size)],
      ["iii", on(OK, (open, level: number) => this.#lock(open, level))],
      ["iii", on(OK, (open, level: number) => void (open.lock = Math.min(open.lock, level)))],
      ["iii", on(OK, (open, at: number) => wasm.setInt(at, Number(isReserved(open))))],
      ["iiii", () => NOTFOUND],
      ["ii", () => 4096],
      ["ii", () => POWERSAFE_OVERWRITE],
    ];
  }

  #lock(open: Open, level: number): number {
    if (open.lock >= level) return OK;
    const others = Math.max(0, ...this.#openAt(open.path).map((each) => (each === open ? 0 : each.lock)));
    if (others >= (level === SHARED ? PENDING : RESERVED)) return BUSY;
    // A writer that must wait for readers takes the PENDING lock, which keeps new readers out.
    open.lock = level === EXCLUSIVE && others > 0 ? PENDING : level;
    return open.lock === level ? OK : BUSY;
  }

  #indexMethods(): (readonly [string, Callback])[] {
    const { wasm } = this;
    const map = (at: number, number: number, size: number, extend: number, result: number): void => {
      const open = this.#open.get(at)!;
      const regions = this.#regions.get(open.path) ?? [];
      this.#regions.set(open.path, regions);
      open.index ??= { shared: 0, exclusive: 0 };
      while (extend !== 0 && regions.length <= number) regions.push([wasm.allocate(size), size]);
      wasm.setInt(result, regions[number]?.[0] ?? 0);
    };
    const lock = (at: number, first: number, count: number, flags: number): number => {
      const open = this.#open.get(at)!;
      const own = open.index!;
      const mask = ((1 << count) - 1) << first;
      if (flags & INDEX.unlock) {
        open.index = { shared: own.shared & ~mask, exclusive: own.exclusive & ~mask };
        return OK;
      }
      const isShared = (flags & INDEX.shared) !== 0;
      const conflicts = ({ index }: Open): boolean =>
        index !== null && index !== own && ((index.exclusive | (isShared ? 0 : index.shared)) & mask) !== 0;
      if (this.#openAt(open.path).some(conflicts)) return BUSY;
      own[isShared ? "shared" : "exclusive"] |= mask;
      return OK;
    };
    const unmap = (at: number): void => {
      const open = this.#open.get(at)!;
      open.index = null;
      if (this.#openAt(open.path).some(({ index }) => index !== null)) return;
      for (const [region] of this.#regions.get(open.path) ?? []) wasm.c["free"](region);
      this.#regions.delete(open.path);
    };
    return [
      ["iiiiii", map],
      ["iiiii", lock],
      ["vi", () => {}],
      ["iii", unmap],
    ];
  }
}

function ioError(operation: keyof typeof IO): number {
  return IOERR | (IO[operation] << 8);
}

/**
 * Runs a file system call and returns a SQLite result code. Errors without an errno code, such as a program exit, are
 * rethrown.
 */
function attempt(failure: number, act: () => unknown): number {
  try {
    return (act() as number | undefined) ?? OK;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (!/^E[A-Z]+$/.test(String(code))) throw error;
    return code === "ENOSPC" && failure === ioError("write") ? FULL : failure;
  }
}
