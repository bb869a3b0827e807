/**
 * Manages the faults of one disk during a run. It starts and ends them, holds their state, and logs the permanent
 * damage that they cause.
 */
import type { ActiveFault, Consumer, Kernel } from "../kernel.ts";
import type { TearRule } from "./durability.ts";
import { ActiveDiskFaults, type DiskFaultSpec, reaches } from "./faults.ts";
import { type FileData, readCache, stableBytes } from "./file-data.ts";
import type { FileSystem } from "./file-system.ts";
import { contentsOf, copyImage, isSameContents, restoreFiles } from "./images.ts";
import { type DirectoryNode, eachFile } from "./names.ts";
import { applyDamage } from "./sector-damage.ts";
import type { ServiceQueue } from "./service-queue.ts";
import { type StoredFile, injectLatentErrors, injectRot } from "./inject-damage.ts";

/** A record of permanent data loss or corruption on a disk. */
export type LastingHarm = {
  /** The kind of the fault that caused the damage, or "wipe". */
  readonly kind: string;
  readonly path: string;
  readonly atUs: number;
  readonly what: string;
};

/** Maximum number of records of permanent damage per disk. More would add no information. */
const DAMAGE_LOG_MAX = 1_000;

type Parts = {
  readonly kernel: Kernel;
  readonly consumer: Consumer;
  readonly hostName: string;
  readonly files: FileSystem;
  readonly queues: readonly ServiceQueue[];
};

export class FaultLedger {
  readonly active: ActiveDiskFaults;
  readonly damageLog: LastingHarm[] = [];
  readonly #parts: Parts;
  readonly #base: { readonly capacityPages: number; readonly tearPerMillion: number };
  /** For each active `disk-rollback` fault, a copy of the disk's durable state when the fault began. */
  readonly #images: Map<ActiveFault, DirectoryNode> = new Map();
  /** For each active `disk-full` fault, the number of pages that were in use when it began. */
  readonly #usedAtStart: Map<ActiveFault, number> = new Map();

  constructor(parts: Parts, base: { readonly capacityPages: number; readonly tearPerMillion: number }) {
    this.#parts = parts;
    this.#base = base;
    this.active = new ActiveDiskFaults(parts.kernel, parts.consumer);
  }

  start(spec: DiskFaultSpec, fault: ActiveFault): () => void {
    const { files } = this.#parts;
    // Copy the list of disk queues, because it grows whenever a new process starts on a shared machine.
    const queues = [...this.#parts.queues];
    const remove = this.active.add(spec, fault);
    if (spec.kind === "disk-stall") for (const queue of queues) queue.stall();
    else if (spec.kind === "disk-rollback") this.#images.set(fault, copyImage(files.names.root, files.space));
    else if (spec.kind === "disk-full") this.#usedAtStart.set(fault, files.space.usedPages);
    else if (spec.kind === "disk-rot" || spec.kind === "disk-latent") this.#damageSectors(spec, fault);
    let isActive = true;
    return () => {
      if (!isActive) return;
      isActive = false;
      if (spec.kind === "disk-stall") for (const queue of queues) queue.endStall();
      remove();
      this.#images.delete(fault);
      this.#usedAtStart.delete(fault);
    };
  }

  #damageSectors(
    spec: Extract<DiskFaultSpec, { readonly kind: "disk-rot" | "disk-latent" }>,
    fault: ActiveFault,
  ): void {
    const stored: StoredFile[] = [];
    eachFile(this.#parts.files.names.root, "stable", (path, file) => {
      if (reaches(spec, path)) stored.push({ path, data: file.data });
    });
    const isRot = spec.kind === "disk-rot";
    const hit = isRot
      ? injectRot(this.#parts, stored, { ...spec, fault })
      : injectLatentErrors(this.#parts, stored, { ...spec, fault });
    for (const path of hit) this.recordDamage(spec.kind, path, isRot ? "bits flipped" : "a sector became unreadable");
  }

  recordDamage(kind: string, path: string, what: string): void {
    const { kernel, hostName } = this.#parts;
    if (this.damageLog.length < DAMAGE_LOG_MAX) this.damageLog.push({ kind, path, atUs: kernel.nowUs, what });
    if (kernel.isTracing) kernel.trace("disk.harm", hostName, { kind, path, what });
  }

  /**
   * Called for each operation that a `disk-stall` fault delayed, when the stall ends. Counts an effect of the fault.
   */
  delayed(): void {
    for (const { fault } of this.active.of("disk-stall", null)) this.#parts.kernel.effect(fault);
    this.#parts.kernel.mark("disk.stalled");
  }

  slow(latencyUs: number): number {
    let slowUs = latencyUs;
    for (const { spec, fault } of this.active.of("disk-slow", null)) {
      slowUs = Math.max(slowUs * spec.factor, spec.minUs ?? 0);
      this.#parts.kernel.effect(fault);
      this.#parts.kernel.mark("disk.slow");
    }
    return slowUs;
  }

  /** Returns the disk's current capacity in pages, which active `disk-full` faults reduce. */
  pagesMax(): number {
    let max = this.#base.capacityPages;
    if (this.active.isEmpty) return max;
    for (const { spec, fault, sinceUs } of this.active.of("disk-full", null)) {
      const shrunkBytes = Math.floor(((this.#parts.kernel.nowUs - sinceUs) * spec.shrinkBytesPerSecond) / 1_000_000);
      const freePages = Math.floor((spec.freeBytes - shrunkBytes) / this.#parts.files.space.pageBytes);
      max = Math.min(max, Math.max(0, (this.#usedAtStart.get(fault) ?? 0) + freePages));
    }
    return max;
  }

  tearRule(path: string): TearRule {
    const basePerMillion = this.#base.tearPerMillion;
    let rule: TearRule = { basePerMillion, perMillion: basePerMillion, fault: null, reach: "written" };
    for (const { spec, fault } of this.active.of("disk-torn", path)) {
      if (spec.tearPerMillion <= rule.perMillion) continue;
      rule = { basePerMillion, perMillion: spec.tearPerMillion, fault, reach: spec.reach ?? "written" };
    }
    return rule;
  }

  /** Called at each boot. Applies every active `disk-rollback` fault that has not been applied yet. */
  rollBack(replaceRoot: (root: DirectoryNode) => void): void {
    const { files, kernel } = this.#parts;
    for (const { fault, spec } of this.active.of("disk-rollback", null)) {
      const image = this.#images.get(fault);
      if (image === undefined) continue;
      this.#images.delete(fault);
      const seenBefore = contentsOf(files.names.root, "entries", seenBytes);
      const durableBefore = contentsOf(files.names.root, "stable", stableBytes);
      // Note whether a sync falsely reported data as durable. Directory operations count only for a rollback of the
      // whole disk, because one with `pathPrefix` leaves names unchanged.
      const wasPromised = hasClaims(files.names.root) || (spec.pathPrefix === undefined && files.names.hasClaims);
      if (spec.pathPrefix === undefined) {
        replaceRoot(image);
      } else {
        restoreFiles(files.names.root, image, (path) => reaches(spec, path));
        files.recount(files.names.root);
      }
      if (isSameContents(seenBefore, contentsOf(files.names.root, "entries", seenBytes))) continue;
      kernel.effect(fault);
      kernel.mark("disk.rollback");
      // Losing data that a sync falsely reported as durable is permanent damage too, even if the durable state is
      // unchanged.
      if (wasPromised || !isSameContents(durableBefore, contentsOf(files.names.root, "stable", stableBytes))) {
        this.recordDamage(fault.kind, spec.pathPrefix ?? "/", "went back to an older state");
      }
    }
  }
}

/** True if some file has bytes or a length that a sync reported as durable without persisting them. */
export function hasClaims(root: DirectoryNode): boolean {
  let found = false;
  eachFile(root, "entries", (_path, { data }) => {
    if (data.claims !== null || data.claimedSize !== null) found = true;
  });
  return found;
}

/** Returns the whole file as a program would read it, including damaged bytes. */
function seenBytes(data: FileData): Uint8Array {
  const bytes = readCache(data, 0, data.size);
  applyDamage(data, 0, bytes);
  return bytes;
}
