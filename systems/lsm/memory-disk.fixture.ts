/** A disk in memory for scripted tests: each operation can be held or failed, and a crash keeps what the test chooses. */
import { type Disk, DiskError, type File } from "../../sim/host.ts";
import type { LsmHost } from "./files.ts";

/** After a failed sync, `isLost` keeps later syncs from persisting the file. */
type Inode = { bytes: Uint8Array; durable: Uint8Array; isLost: boolean };

/** Which unsynced names and contents a power loss keeps. By default, none. */
export type Survivors = { readonly name?: (path: string) => boolean; readonly data?: (path: string) => boolean };

const inodeOf = (bytes: Uint8Array): Inode => ({ bytes, durable: bytes, isLost: false });
const parentOf = (path: string): string => path.slice(0, path.lastIndexOf("/")) || "/";

export class MemoryDisk implements Disk {
  readonly files: Map<string, Inode> = new Map();
  /** Runs before each operation. It may throw, or return a promise that delays the operation. */
  before: (operation: string, path: string) => unknown = () => {};
  readonly #durable = new Map<string, Inode>();

  get host(): LsmHost {
    return {
      disk: this,
      timers: { sleep: () => Promise.resolve(), after: () => ({ cancel: () => {} }) },
      channel: () => ({ hasSubscribers: false, publish: () => {} }),
      mark: () => {},
      sometimes: () => {},
    };
  }

  /** The disk that the next boot would find. This one continues unchanged. */
  afterPowerLoss({ name = () => false, data = () => false }: Survivors = {}): MemoryDisk {
    const next = new MemoryDisk();
    for (const path of new Set([...this.#durable.keys(), ...this.files.keys()])) {
      const inode = (name(path) ? this.files : this.#durable).get(path);
      if (inode === undefined) continue;
      next.files.set(path, inodeOf((data(path) ? inode.bytes : inode.durable).slice()));
      next.#durable.set(path, next.files.get(path)!);
    }
    return next;
  }

  async open(path: string, { create = false, exclusive = false } = {}): Promise<File> {
    await this.before("open", path);
    if (this.files.has(path) ? exclusive : !create) throw new DiskError(create ? "EEXIST" : "ENOENT", path);
    if (!this.files.has(path)) this.files.set(path, inodeOf(new Uint8Array(0)));
    const inode = this.files.get(path)!;
    const file: Partial<File> = {
      path,
      read: async ({ offset, length }) => {
        await this.before("read", path);
        return inode.bytes.slice(offset, offset + length);
      },
      write: async (offset, bytes) => {
        await this.before("write", path);
        const written = new Uint8Array(Math.max(inode.bytes.length, offset + bytes.length));
        written.set(inode.bytes);
        written.set(bytes, offset);
        inode.bytes = written;
      },
      sync: async () => {
        try {
          await this.before("sync", path);
        } catch (error) {
          inode.isLost = true;
          throw error;
        }
        if (!inode.isLost) inode.durable = inode.bytes;
      },
      size: async () => inode.bytes.length,
      close: async () => {},
    };
    return file as File;
  }

  async rename(from: string, to: string): Promise<void> {
    await this.before("rename", to);
    this.files.set(to, this.files.get(from)!);
    this.files.delete(from);
  }

  async unlink(path: string): Promise<void> {
    await this.before("unlink", path);
    this.files.delete(path);
  }

  async mkdir(): Promise<void> {}

  async rmdir(): Promise<void> {}

  async list(directory: string): Promise<string[]> {
    const paths = [...this.files.keys()].filter((path) => parentOf(path) === directory);
    return paths.map((path) => path.slice(path.lastIndexOf("/") + 1)).sort();
  }

  async syncDir(directory: string): Promise<void> {
    await this.before("syncDir", directory);
    for (const path of this.#durable.keys()) if (parentOf(path) === directory) this.#durable.delete(path);
    for (const [path, inode] of this.files) if (parentOf(path) === directory) this.#durable.set(path, inode);
  }
}

export function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes === undefined ? undefined : new TextDecoder().decode(bytes);
}

/** The entries of a cursor, as "key=value". */
export async function entriesOf(cursor: AsyncIterable<readonly [Uint8Array, Uint8Array]>): Promise<string[]> {
  const entries: string[] = [];
  for await (const [key, value] of cursor) entries.push(`${textOf(key)}=${textOf(value)}`);
  return entries;
}

/** A merge operator. */
export function append(existing: Uint8Array | undefined, operand: Uint8Array): Uint8Array {
  return Uint8Array.of(...(existing ?? []), ...operand);
}

/** Lets all work run that no `before` holds. */
export function settle(): Promise<void> {
  // biome-ignore lint/style/noRestrictedGlobals: these tests run outside the simulator
  return new Promise((resolve) => setImmediate(resolve));
}
