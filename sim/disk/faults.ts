/**
 * Defines the parameters of disk faults, and tracks which faults are active.
 *
 * Probabilities are integers per million, and each operation has its own random draw. A fault counts an effect only if
 * it makes an observable difference: an error is returned, a wrong byte is read, a byte reported as durable is lost, or
 * an operation is delayed. `pathPrefix` limits a fault to the files and directories whose path begins with it.
 */
import type { ActiveFault, Consumer, Kernel } from "../kernel.ts";
import type { OperationName } from "./service-queue.ts";

type Scope = { readonly pathPrefix?: string };

export type DiskFaultSpec =
  /**
   * A power loss tears each unsynced sector with this probability. With reach "sector", synced bytes in a torn sector
   * may also become garbage, which is permanent damage.
   */
  | (Scope & { readonly kind: "disk-torn"; readonly tearPerMillion: number; readonly reach?: "written" | "sector" })
  /**
   * A sync of a file or directory reports success but persists nothing. A later sync that is not affected persists all
   * the data.
   */
  | (Scope & { readonly kind: "disk-lost-sync"; readonly perMillion: number })
  /**
   * A sync of a file fails with EIO and marks the dirty sectors clean, so later syncs succeed without writing them. At
   * most `times` syncs fail.
   */
  | (Scope & { readonly kind: "disk-failed-sync"; readonly perMillion: number; readonly times: number })
  /**
   * Immediately flips `bits` bits in each of `sectors` stored sectors. The damage remains after the fault ends, until
   * it is overwritten.
   */
  | (Scope & { readonly kind: "disk-rot"; readonly sectors: number; readonly bits: number })
  /**
   * Immediately makes `sectors` stored sectors unreadable. Reads of them fail with EIO until they are rewritten, even
   * after the fault ends.
   */
  | (Scope & { readonly kind: "disk-latent"; readonly sectors: number })
  /**
   * A write goes to the wrong place. Its destination keeps the old bytes, and other stored data is overwritten with the
   * new ones.
   */
  | (Scope & { readonly kind: "disk-misdirect"; readonly perMillion: number })
  /** A write is acknowledged but not performed. */
  | (Scope & { readonly kind: "disk-phantom"; readonly perMillion: number })
  /**
   * If the host boots while the fault is active, the disk reverts to what was durable when the fault began. With
   * `pathPrefix`, only the contents of the matching files revert.
   */
  | (Scope & { readonly kind: "disk-rollback" })
  /**
   * The listed operations fail with EIO at the given rate. A failed write may have written a prefix. By default, all
   * operations except `close` and `size` can fail.
   */
  | (Scope & { readonly kind: "disk-eio"; readonly perMillion: number; readonly operations?: readonly OperationName[] })
  /**
   * Limits the free space to `freeBytes`, which shrinks by `shrinkBytesPerSecond` in true time. Operations that need
   * more space fail with ENOSPC.
   */
  | { readonly kind: "disk-full"; readonly freeBytes: number; readonly shrinkBytesPerSecond: number }
  /** A read returns fewer bytes than are available, but at least one. */
  | (Scope & { readonly kind: "disk-short-read"; readonly perMillion: number })
  /** No operation completes until the fault ends. */
  | { readonly kind: "disk-stall" }
  /** Operations take `factor` times as long, and at least `minUs`. `factor` is an integer of at least 2. */
  | { readonly kind: "disk-slow"; readonly factor: number; readonly minUs?: number };

export type DiskFaultKind = DiskFaultSpec["kind"];

export type SpecOf<K extends DiskFaultKind> = Extract<DiskFaultSpec, { readonly kind: K }>;

/** The disk fault kinds that affect individual operations at random, at the rate `perMillion`. */
type ChanceKind = Extract<DiskFaultSpec, { readonly perMillion: number }>["kind"];

export type Active<K extends DiskFaultKind = DiskFaultKind> = {
  readonly spec: SpecOf<K>;
  readonly fault: ActiveFault;
  readonly sinceUs: number;
  /**
   * The number of syncs that this fault has failed. Only `disk-failed-sync` counts them, to enforce its limit `times`.
   */
  failedSyncs: number;
};

export class ActiveDiskFaults {
  readonly #kernel: Kernel;
  readonly #consumer: Consumer;
  readonly #byKind: Map<DiskFaultKind, Active[]> = new Map();

  constructor(kernel: Kernel, consumer: Consumer) {
    this.#kernel = kernel;
    this.#consumer = consumer;
  }

  get isEmpty(): boolean {
    return this.#byKind.size === 0;
  }

  /** True if every active fault is of one of these kinds. */
  hasOnly(kinds: readonly DiskFaultSpec["kind"][]): boolean {
    return this.isEmpty || [...this.#byKind.keys()].every((kind) => kinds.some((each) => each === kind));
  }

  /** Activates a fault, and returns a function that removes it. Throws RangeError for an invalid parameter. */
  add(spec: DiskFaultSpec, fault: ActiveFault): () => void {
    validateSpec(spec);
    const active: Active = { spec, fault, sinceUs: this.#kernel.nowUs, failedSyncs: 0 };
    this.#byKind.set(spec.kind, [...(this.#byKind.get(spec.kind) ?? []), active]);
    return () => {
      const rest = (this.#byKind.get(spec.kind) ?? []).filter((other) => other !== active);
      if (rest.length === 0) this.#byKind.delete(spec.kind);
      else this.#byKind.set(spec.kind, rest);
    };
  }

  /**
   * Returns the active faults of a kind that apply to `path`, oldest first. If `path` is null, returns all active
   * faults of the kind.
   */
  of<K extends DiskFaultKind>(kind: K, path: string | null): readonly Active<K>[] {
    const all = this.#byKind.get(kind);
    if (all === undefined) return [];
    const reaching = path === null ? all : all.filter((active) => reaches(active.spec, path));
    return reaching as unknown as readonly Active<K>[]; // `add` stores each fault under its own kind.
  }

  /**
   * Returns the first active fault of a kind whose random draw selects the operation with this ordinal, or null if none
   * does.
   */
  affecting<K extends ChanceKind>(kind: K, path: string, ordinal: number, purpose: number): Active<K> | null {
    for (const active of this.of(kind, path)) {
      const { perMillion } = active.spec as { readonly perMillion: number }; // Every `ChanceKind` has `perMillion`.
      if (this.#kernel.chance(perMillion, this.#consumer, ordinal, purpose)) return active;
    }
    return null;
  }
}

export function reaches(spec: DiskFaultSpec, path: string): boolean {
  return !("pathPrefix" in spec) || spec.pathPrefix === undefined || path.startsWith(spec.pathPrefix);
}

function validateSpec(spec: DiskFaultSpec): void {
  const numbers: readonly (readonly [string, number, number, number])[] = [
    ["perMillion" in spec ? "perMillion" : "", "perMillion" in spec ? spec.perMillion : 0, 0, 1_000_000],
    ["tearPerMillion", spec.kind === "disk-torn" ? spec.tearPerMillion : 0, 0, 1_000_000],
    ["times", spec.kind === "disk-failed-sync" ? spec.times : 1, 1, Number.MAX_SAFE_INTEGER],
    ["sectors", "sectors" in spec ? spec.sectors : 1, 1, Number.MAX_SAFE_INTEGER],
    ["bits", spec.kind === "disk-rot" ? spec.bits : 1, 1, 4096],
    ["freeBytes", spec.kind === "disk-full" ? spec.freeBytes : 0, 0, Number.MAX_SAFE_INTEGER],
    ["shrinkBytesPerSecond", spec.kind === "disk-full" ? spec.shrinkBytesPerSecond : 0, 0, Number.MAX_SAFE_INTEGER],
    ["factor", spec.kind === "disk-slow" ? spec.factor : 2, 2, 1_000_000],
    ["minUs", spec.kind === "disk-slow" ? (spec.minUs ?? 1) : 1, 1, Number.MAX_SAFE_INTEGER],
  ];
  for (const [name, value, min, max] of numbers) {
    if (!Number.isSafeInteger(value) || value < min || value > max) {
      throw new RangeError(`${spec.kind}: ${name} is ${value}, not an integer from ${min} to ${max}`);
    }
  }
}
