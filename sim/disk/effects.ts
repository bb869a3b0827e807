/**
 * Executes disk operations when they are served. It calls the file system and applies the active faults.
 *
 * Without active faults or damaged sectors, this adds only one check to each operation.
 */
import { scale } from "../hash.ts";
import { DiskError } from "../host.ts";
import { type ActiveFault, type Consumer, type Kernel, PURPOSE } from "../kernel.ts";
import type { ActiveDiskFaults } from "./faults.ts";
import {
  addOrphanClaims,
  claimDirty,
  type FileData,
  isClean,
  makeStable,
  missingPages,
  orphanDirty,
} from "./file-data.ts";
import { type FileSystem, type OpenFile, PartialWriteError } from "./file-system.ts";
import { type DirectoryNode, diskError, eachFile } from "./names.ts";
import { firstLatent, latentUnderPartialWrite, applyDamage } from "./sector-damage.ts";
import type { Operation } from "./service-queue.ts";
import { hideWrite, applyMisdirectedWrite, misdirectTarget, type StoredFile } from "./inject-damage.ts";

export type EffectsContext = {
  readonly kernel: Kernel;
  readonly consumer: Consumer;
  readonly files: FileSystem;
  readonly faults: ActiveDiskFaults;
  readonly limits: { readonly capacityPages: number };
  readonly syncCommitsNames: boolean;
  onDamage(fault: ActiveFault, path: string, what: string): void;
};

export class DiskEffects {
  readonly #context: EffectsContext;
  readonly #files: FileSystem;
  readonly #faults: ActiveDiskFaults;
  /** A counter that increases whenever the disk's durable state may have changed. */
  durableVersion = 0;
  hasWritten = false;
  /**
   * True while executing an operation whose process has died, and so never sees the result. Faults that affect such an
   * operation do not count as effective.
   */
  isUnseen = false;

  constructor(context: EffectsContext) {
    this.#context = context;
    this.#files = context.files;
    this.#faults = context.faults;
  }

  open(operation: Operation, path: string, isCreating: boolean, isExclusive: boolean): OpenFile {
    this.#maybeFail(operation, path);
    return this.#withRoom(0, () => this.#files.open(path, isCreating, isExclusive, operation.incarnation.hostName));
  }

  close(file: OpenFile): void {
    this.#files.close(file);
  }

  read(operation: Operation, file: OpenFile, offset: number, length: number): Uint8Array {
    this.#maybeFail(operation, file.path);
    const bytes = this.#files.read(file, offset, length);
    const { data } = file.node;
    if (data.damage !== null || data.dirtyDamage !== null) this.#applyDamage(file, offset, bytes);
    if (this.#faults.isEmpty || bytes.length < 2) return bytes;
    const short = this.#faults.affecting("disk-short-read", file.path, operation.ordinal, PURPOSE.diskShortRead);
    if (short === null) return bytes;
    this.#countEffect(short.fault, "disk.short-read");
    return bytes.slice(0, 1 + this.#draw(operation, PURPOSE.diskShortPrefix, bytes.length - 1));
  }

  #applyDamage(file: OpenFile, offset: number, bytes: Uint8Array): void {
    const { data } = file.node;
    const latent = firstLatent(data, offset, offset + bytes.length);
    if (latent !== null) {
      this.#countEffect(latent, "disk.latent-read");
      throw diskError("EIO", "read", file.path);
    }
    for (const fault of applyDamage(data, offset, bytes)) this.#countEffect(fault, "disk.wrong-bytes-read");
  }

  write(operation: Operation, file: OpenFile, offset: number, bytes: Uint8Array): void {
    const { data } = file.node;
    this.hasWritten = true;
    if (this.#faults.isEmpty && data.damage === null) {
      this.#files.write(file, offset, bytes);
      return;
    }
    this.#files.require(file, operation.kind.name);
    this.#maybeFailWrite(operation, file, offset, bytes);
    const latent = latentUnderPartialWrite(data, offset, offset + bytes.length);
    if (latent !== null) {
      // A partial write to an unreadable sector fails, because the rest of the sector would have to be read first.
      this.#countEffect(latent, "disk.latent-write");
      throw diskError("EIO", operation.kind.name, file.path);
    }
    const { path } = file;
    const phantom = this.#faults.affecting("disk-phantom", path, operation.ordinal, PURPOSE.diskPhantom);
    const misdirect = this.#faults.affecting("disk-misdirect", path, operation.ordinal, PURPOSE.diskMisdirect);
    if (phantom !== null) this.#hide(file, offset, bytes, phantom.fault, "a write was acknowledged and not done");
    else if (misdirect !== null) this.#misdirect(operation, file, offset, bytes, misdirect.fault);
    else
      this.#withRoom(missingPages(data, offset, offset + bytes.length), () => this.#files.write(file, offset, bytes));
  }

  append(operation: Operation, file: OpenFile, bytes: Uint8Array): number {
    const offset = file.node.data.size;
    this.write(operation, file, offset, bytes);
    return offset;
  }

  #maybeFailWrite(operation: Operation, file: OpenFile, offset: number, bytes: Uint8Array): void {
    const fault = this.#failing(operation, file.path);
    if (fault === null) return;
    const prefix = this.#draw(operation, PURPOSE.diskShortPrefix, bytes.length + 1);
    if (prefix > 0) this.#files.write(file, offset, bytes.subarray(0, prefix));
    this.#countEffect(fault, "disk.eio");
    throw new PartialWriteError(file.path, prefix, "EIO", operation.kind.name);
  }

  #hide(file: OpenFile, offset: number, bytes: Uint8Array, fault: ActiveFault, what: string): void {
    const { data } = file.node;
    const before = new Uint8Array(bytes.length);
    const old = this.#files.read(file, offset, bytes.length);
    applyDamage(data, offset, old);
    before.set(old);
    this.#withRoom(missingPages(data, offset, offset + bytes.length), () => this.#files.write(file, offset, bytes));
    if (!hideWrite(data, offset, before, bytes, fault)) return;
    this.#context.kernel.mark(`${fault.kind.replace("disk-", "disk.")}`);
    this.#context.onDamage(fault, file.path, what);
  }

  #misdirect(operation: Operation, file: OpenFile, offset: number, bytes: Uint8Array, fault: ActiveFault): void {
    const own: StoredFile = { path: file.path, data: file.node.data };
    const all: StoredFile[] = [];
    eachFile(this.#files.names.root, "stable", (path, node) => all.push({ path, data: node.data }));
    const write = { own, offset, length: bytes.length, ordinal: operation.ordinal };
    const target = bytes.length === 0 ? null : misdirectTarget(this.#context, write, all);
    this.#hide(file, offset, bytes, fault, "a write went elsewhere");
    if (target === null) return;
    applyMisdirectedWrite(target.file.data, target.offset, bytes, fault);
    this.durableVersion += 1;
    this.#context.onDamage(fault, target.file.path, "a write for another place landed here");
  }

  truncate(operation: Operation, file: OpenFile, length: number): void {
    this.#files.require(file, "truncate");
    this.#maybeFail(operation, file.path);
    const { data } = file.node;
    const latent = length < data.size ? latentUnderPartialWrite(data, length, data.size) : null;
    if (latent !== null) {
      this.#countEffect(latent, "disk.latent-write");
      throw diskError("EIO", "truncate", file.path);
    }
    this.#files.truncate(file, length);
  }

  sync(operation: Operation, file: OpenFile): void {
    this.#files.require(file, "sync");
    if (!this.#faults.isEmpty && this.losesSync(operation, file)) return;
    this.#makeStable(file.node.data);
    this.#commitNames();
    this.#files.recorder?.record({ verb: "sync", path: file.path, ...file.names, node: file.node });
  }

  /**
   * Applies the active faults to a sync. Returns true if the sync must report success without persisting anything, and
   * throws if it must fail.
   */
  losesSync(operation: Operation, file: OpenFile): boolean {
    this.#maybeFail(operation, file.path);
    if (isClean(file.node.data)) return false;
    this.#maybeFailSync(operation, file);
    const lostSyncFault = this.#lostSyncFault(operation, file.path);
    if (lostSyncFault !== null) claimDirty(file.node.data, lostSyncFault);
    return lostSyncFault !== null;
  }

  #lostSyncFault(operation: Operation, path: string): ActiveFault | null {
    const lostSyncFault = this.#faults.affecting("disk-lost-sync", path, operation.ordinal, PURPOSE.diskLostSync);
    if (lostSyncFault !== null) this.#context.kernel.mark("disk.lost-sync");
    return lostSyncFault?.fault ?? null;
  }

  #commitNames(): void {
    if (!this.#context.syncCommitsNames) return;
    this.#files.names.commit();
    this.durableVersion += 1;
  }

  #maybeFailSync(operation: Operation, file: OpenFile): void {
    const failing = this.#faults.affecting("disk-failed-sync", file.path, operation.ordinal, PURPOSE.diskFailedSync);
    if (failing === null || failing.failedSyncs >= failing.spec.times) return;
    failing.failedSyncs += 1;
    this.#countEffect(failing.fault, "disk.failed-sync");
    if (orphanDirty(file.node.data, failing.fault)) {
      this.#context.onDamage(failing.fault, file.path, "a failed sync dropped unsynced bytes");
    }
    throw diskError("EIO", "sync", file.path);
  }

  #makeStable(data: FileData): void {
    if (isClean(data) && data.claims === null && data.claimedSize === null) return;
    makeStable(data);
    data.claims = null;
    data.claimedSize = null;
    if (data.orphans !== null) addOrphanClaims(data);
    this.durableVersion += 1;
  }

  size(_operation: Operation, file: OpenFile): number {
    this.#files.require(file, "size");
    return file.node.data.size;
  }

  rename(operation: Operation, from: string, to: string): void {
    this.#maybeFail(operation, from);
    this.#files.rename(from, to);
  }

  unlink(operation: Operation, path: string): void {
    this.#maybeFail(operation, path);
    this.#files.unlink(path);
  }

  link(operation: Operation, from: string, to: string): void {
    this.#maybeFail(operation, from);
    this.#files.link(from, to);
  }

  mkdir(operation: Operation, path: string): void {
    this.#maybeFail(operation, path);
    this.#withRoom(0, () => this.#files.mkdir(path));
  }

  rmdir(operation: Operation, path: string): void {
    this.#maybeFail(operation, path);
    this.#files.rmdir(path);
  }

  list(operation: Operation, path: string): readonly string[] {
    this.#maybeFail(operation, path);
    return this.#files.names.list(path);
  }

  get capacityPages(): number {
    return this.#context.limits.capacityPages;
  }

  /**
   * Syncs a directory. If the call uses a handle, `opened` is that handle's directory, which may have been renamed
   * since it was opened.
   */
  syncDir(operation: Operation, path: string, opened?: DirectoryNode): void {
    if (!this.#faults.isEmpty && this.losesSyncDir(operation, path, opened)) return;
    const directory = opened ?? this.#files.names.directory("syncDir", path);
    this.#files.names.sync(directory);
    this.#commitNames();
    this.#files.recorder?.record({ verb: "syncDir", path, node: directory });
    this.durableVersion += 1;
  }

  losesSyncDir(operation: Operation, path: string, opened?: DirectoryNode): boolean {
    this.#maybeFail(operation, path);
    const directory = opened ?? this.#files.names.directory("syncDir", path);
    const lostSyncFault = directory.pending.length > 0 ? this.#lostSyncFault(operation, path) : null;
    if (lostSyncFault !== null) this.#files.names.claim(directory, lostSyncFault);
    return lostSyncFault !== null;
  }

  /** Returns the `disk-eio` fault that makes this operation fail, or null if there is none. */
  #failing(operation: Operation, path: string): ActiveFault | null {
    const active = this.#faults.affecting("disk-eio", path, operation.ordinal, PURPOSE.diskEio);
    if (active === null) return null;
    const { operations } = active.spec;
    return operations === undefined || operations.includes(operation.kind.name) ? active.fault : null;
  }

  #maybeFail(operation: Operation, path: string): void {
    if (this.#faults.isEmpty) return;
    const fault = this.#failing(operation, path);
    if (fault === null) return;
    this.#countEffect(fault, "disk.eio");
    throw diskError("EIO", operation.kind.name, path);
  }

  /**
   * Runs `work`, which may need free space. If it fails with ENOSPC only because of a `disk-full` fault, that counts as
   * an effect of the fault.
   */
  #withRoom<T>(pagesNeeded: number, work: () => T): T {
    const usedBefore = this.#files.space.usedPages;
    try {
      return work();
    } catch (error) {
      const fault = this.#faults.of("disk-full", null)[0]?.fault;
      if (error instanceof DiskError && error.code === "ENOSPC" && fault !== undefined) {
        const free = this.capacityPages - usedBefore;
        if (Math.max(1, pagesNeeded) <= free) this.#countEffect(fault, "disk.full");
      }
      throw error;
    }
  }

  #countEffect(fault: ActiveFault, mark: string): void {
    if (this.isUnseen) return;
    this.#context.kernel.effect(fault);
    this.#context.kernel.mark(mark);
  }

  #draw(operation: Operation, purpose: number, bound: number): number {
    return scale(this.#context.kernel.outcome(this.#context.consumer, operation.ordinal, purpose), bound);
  }
}
