/** The Disk interface on a real directory. */
import fs from "node:fs";
import { type Disk, DiskError, type File } from "../../sim/host.ts";
import { DiskQueue, type Done } from "./disk-queue.ts";
import type { Life } from "./life.ts";

const { O_CREAT, O_DIRECTORY, O_EXCL, O_RDONLY, O_RDWR } = fs.constants;
const CANONICAL = /^(?:\/(?!\.\.?(?:\/|$))[^/\0]{1,255})+$/;
/** A longer read first asks for the size of the file, so as not to allocate more than there is. */
const BLIND_READ_BYTES_MAX = 1 << 20;

export class RealDisk implements Disk {
  readonly #root: string;
  readonly #queue: DiskQueue;
  readonly #descriptors: Set<number> = new Set();

  constructor(life: Life, root: string) {
    this.#root = root;
    this.#queue = new DiskQueue(life);
  }

  /** After the end of the boot: waits for the sync in flight, and closes all files. */
  async close(): Promise<void> {
    await new Promise<void>((resolve) => this.#queue.whenIdle(resolve));
    for (const fd of this.#descriptors) closeQuietly(fd);
    this.#descriptors.clear();
  }

  open(path: string, options: { readonly create?: boolean; readonly exclusive?: boolean } = {}): Promise<File> {
    return this.#queue.change(() => {
      if (options.exclusive && !options.create) throw new DiskError("EINVAL", "exclusive without create");
      const flags = O_RDWR | (options.create ? O_CREAT : 0) | (options.exclusive ? O_EXCL : 0);
      const fd = fs.openSync(this.#real(path), flags, 0o600);
      this.#descriptors.add(fd);
      return new RealFile(path, fd, this.#queue, this.#descriptors);
    });
  }

  rename(from: string, to: string): Promise<void> {
    return this.#queue.change(() => fs.renameSync(this.#real(from), this.#real(to)));
  }

  unlink(path: string): Promise<void> {
    return this.#queue.change(() => fs.unlinkSync(this.#real(path)));
  }

  mkdir(path: string): Promise<void> {
    return this.#queue.change(() => void fs.mkdirSync(this.#real(path), 0o700));
  }

  rmdir(path: string): Promise<void> {
    return this.#queue.change(() => {
      if (path === "/") throw new DiskError("EINVAL", "the root cannot be removed");
      fs.rmdirSync(this.#real(path));
    });
  }

  list(path: string): Promise<readonly string[]> {
    const byCodePoints = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
    return this.#queue.read(() => fs.readdirSync(this.#real(path)).sort(byCodePoints));
  }

  syncDir(path: string): Promise<void> {
    return this.#queue.sync((done) => {
      const fd = fs.openSync(this.#real(path), O_RDONLY | O_DIRECTORY);
      fs.fsync(fd, (error) => {
        closeQuietly(fd);
        done(error);
      });
    });
  }

  #real(path: string): string {
    if (path === "/") return this.#root;
    if (!CANONICAL.test(path)) throw new DiskError("EINVAL", `the path ${JSON.stringify(path)} is not canonical`);
    return this.#root + path;
  }
}

class RealFile implements File {
  readonly path: string;
  #descriptor: number;
  readonly #queue: DiskQueue;
  readonly #descriptors: Set<number>;

  constructor(path: string, fd: number, queue: DiskQueue, descriptors: Set<number>) {
    this.path = path;
    this.#descriptor = fd;
    this.#queue = queue;
    this.#descriptors = descriptors;
  }

  read({ offset, length }: { readonly offset: number; readonly length: number }): Promise<Uint8Array> {
    return this.#queue.read(() => {
      const fd = this.#fd();
      requireCount(offset);
      requireCount(length);
      const wanted = length > BLIND_READ_BYTES_MAX ? Math.max(0, Math.min(length, this.#size() - offset)) : length;
      const bytes = new Uint8Array(Buffer.allocUnsafeSlow(wanted).buffer, 0, wanted);
      const count = wanted === 0 ? 0 : fs.readSync(fd, bytes, 0, wanted, offset);
      return count === wanted ? bytes : bytes.slice(0, count);
    });
  }

  write(offset: number, bytes: Uint8Array): Promise<void> {
    const kept = this.#keep(bytes);
    return this.#queue.change(() => this.#write(offset, kept));
  }

  writeAndSync(offset: number, bytes: Uint8Array): Promise<void> {
    const kept = this.#keep(bytes);
    return this.#queue.sync((done: Done) => {
      this.#write(offset, kept);
      fs.fdatasync(this.#fd(), done);
    });
  }

  append(bytes: Uint8Array): Promise<number> {
    const kept = this.#keep(bytes);
    return this.#queue.change(() => {
      const size = this.#size();
      this.#write(size, kept);
      return size;
    });
  }

  truncate(length: number): Promise<void> {
    return this.#queue.change(() => {
      requireCount(length);
      fs.ftruncateSync(this.#fd(), length);
    });
  }

  sync(): Promise<void> {
    return this.#queue.sync((done) => fs.fdatasync(this.#fd(), done));
  }

  size(): Promise<number> {
    return this.#queue.read(() => this.#size());
  }

  close(): Promise<void> {
    return this.#queue.change(() => {
      const fd = this.#fd();
      this.#descriptor = -1;
      this.#descriptors.delete(fd);
      fs.closeSync(fd);
    });
  }

  /** The caller may reuse its array, so a write that has to wait takes a copy. */
  #keep(bytes: Uint8Array): Uint8Array {
    return this.#queue.isBusy ? Buffer.from(bytes) : bytes;
  }

  #fd(): number {
    if (this.#descriptor < 0) throw new DiskError("EBADF", `${this.path} is closed`);
    return this.#descriptor;
  }

  #size(): number {
    return fs.fstatSync(this.#fd()).size;
  }

  #write(offset: number, bytes: Uint8Array): void {
    const fd = this.#fd();
    requireCount(offset);
    for (let done = 0; done < bytes.length; ) done += fs.writeSync(fd, bytes, done, bytes.length - done, offset + done);
  }
}

/** Node throws its own error for numbers that the system call would refuse. */
function requireCount(value: number): void {
  if (!Number.isSafeInteger(value) || value < 0) throw new DiskError("EINVAL", `${value} is not a count of bytes`);
}

function closeQuietly(fd: number): void {
  try {
    fs.closeSync(fd);
  } catch {
    // The descriptor is released even then, and no data depends on it.
  }
}
