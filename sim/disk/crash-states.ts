/**
 * Enumerates all states in which a power loss can leave a file system. The simulator draws one of these at random
 * (durability.ts and `NameTree.powerLoss`). This file covers the same choices, but with only three representative
 * contents for each torn sector.
 */
import { avalanche, type Hash64, hashText32 } from "../hash.ts";
import { partialLengths } from "./durability.ts";
import { dirtySectors, type FileData, isClean, isSynced, readCache, stableBytes } from "./file-data.ts";
import type { FileSystem } from "./file-system.ts";
import type { DirectoryNode, NameOperation, Node } from "./names.ts";
import type { DiskImage } from "./replay.ts";
import { applyTear, changedSpan, type Span, type Tear } from "./tears.ts";

export const KEPT = 0;
export const LOST = 1;

/**
 * An unsynced directory operation, file length or sector. `fates` is the number of outcomes that a power loss can give
 * it. Outcomes after KEPT and LOST are partial lengths or torn sectors.
 */
export type Unsynced = { readonly fates: number } & (
  | { readonly kind: "name"; readonly operation: NameOperation; readonly needs: readonly number[] }
  | { readonly kind: "length"; readonly data: FileData; readonly lengths: readonly number[] }
  | { readonly kind: "sector"; readonly data: FileData; readonly span: Span; readonly lengthIndex: number }
);

/**
 * The outcome of a power loss for each unsynced item: KEPT, LOST, or a higher number for a partial length or a torn
 * sector.
 */
export type Fates = readonly number[];

/**
 * The contents of a disk after a power loss. `key` is a hash of all names and contents, for detecting duplicate states.
 */
export type CrashState = { readonly image: DiskImage; readonly key: string };

export type Contents = Hash64 & { readonly bytes: Uint8Array };

/**
 * A file with unsynced changes. `stable` and `cache` are its old and new bytes, padded to whole sectors. `from` and
 * `to` delimit its items in `unsynced`, the first of which is its length.
 */
type DirtyFile = {
  readonly stable: Uint8Array;
  readonly cache: Uint8Array;
  readonly from: number;
  readonly to: number;
};

type Tree = {
  readonly key: string;
  readonly entries: readonly { readonly path: string; readonly hash: number; readonly node: Node }[];
  readonly files: ReadonlySet<FileData>;
};

const TEARS = 3;

/**
 * Returns one of three representative tears of a sector: new bytes followed by old ones, old followed by new, or all
 * garbage.
 */
export function tearOf(fate: number, [from, to]: Span): Tear {
  const middle = (from + to) >> 1;
  const [first, last] = fate === LOST + TEARS ? [from, to] : [middle, middle];
  return { isNewFirst: fate === LOST + 1, first, last, bits: 0x5eedbed1 };
}

/**
 * Enumerates the states in which a power loss can leave a file system. An instance is valid until the file system
 * changes, and the file system must have no disk faults.
 */
export class CrashStates {
  /** The unsynced items: first the directory operations in order, then for each file its length and its sectors. */
  readonly unsynced: Unsynced[] = [];
  readonly #root: DirectoryNode;
  readonly #operations: readonly NameOperation[];
  readonly #dirty: Map<FileData, DirtyFile> = new Map();
  readonly #clean: Map<FileData, Contents>;
  #tree: Tree | null = null;

  /**
   * `clean` caches the contents of fully synced files across instances. The caller must delete the entries of files
   * that change.
   */
  constructor({ names }: FileSystem, clean: Map<FileData, Contents> = new Map()) {
    this.#root = names.root;
    this.#clean = clean;
    this.#operations = names.waiting;
    const indexes = new Map(this.#operations.map((operation, index) => [operation, index]));
    const nodes = new Set<Node>([names.root]);
    for (const operation of this.#operations) {
      const needs = operation.needs.flatMap((need) => indexes.get(need) ?? []);
      this.unsynced.push({ kind: "name", fates: 2, operation, needs });
      for (const { after } of operation.changes) if (after !== null) nodes.add(after);
    }
    for (const node of nodes) {
      if (node.isDirectory) for (const inside of node.stable.values()) nodes.add(inside);
      else if (!isClean(node.data)) this.#addFile(node.data);
    }
  }

  /**
   * Yields every possible combination of outcomes for the unsynced items exactly once, starting with the one that keeps
   * everything.
   */
  *all(): Generator<Fates> {
    let fates = this.unsynced.map(() => KEPT);
    for (;;) {
      const isFree = this.#constrain(fates);
      yield fates;
      const last = fates.findLastIndex((fate, i) => isFree[i] && fate + 1 < this.unsynced[i]!.fates);
      if (last < 0) return;
      fates = fates.map((fate, i) => (i < last ? fate : i === last ? fate + 1 : KEPT));
    }
  }

  /**
   * Returns the wanted outcomes, adjusted to the dependencies between the unsynced items. The result is one of the
   * combinations that `all` yields.
   */
  possible(wanted: Fates): Fates {
    const fates = [...wanted];
    this.#constrain(fates);
    return fates;
  }

  /** Returns the disk contents that result from these outcomes. `fates` must come from `all` or `possible`. */
  state(fates: Fates): CrashState {
    let lo = 0;
    let hi = 0;
    const image = this.#treeOf(fates).entries.map(({ path, hash, node }) => {
      const contents = node.isDirectory ? null : this.#contents(node.data, fates);
      // Combine the hashes by addition, so that the key does not depend on the order of the entries.
      lo = (lo + avalanche(hash ^ (contents?.lo ?? 0))) | 0;
      hi = (hi + avalanche(avalanche(hash) + (contents?.hi ?? 0))) | 0;
      return { path, bytes: contents?.bytes ?? null, times: node.times };
    });
    return { image, key: `${lo}:${hi}` };
  }

  #addFile(data: FileData): void {
    const { size, stableSize, space } = data;
    const padded = Math.ceil(Math.max(size, stableSize) / space.sectorBytes) * space.sectorBytes;
    const stable = new Uint8Array(padded);
    const cache = new Uint8Array(padded);
    stable.set(stableBytes(data));
    cache.set(readCache(data, 0, size));
    const { first, count } = partialLengths(data);
    const partial = Array.from({ length: count }, (_, i) => first + i * space.sectorBytes);
    const lengths = [...new Set([size, stableSize, ...partial])];
    const from = this.unsynced.push({ kind: "length", fates: lengths.length, data, lengths }) - 1;
    for (const sector of dirtySectors(data).sort((a, b) => a - b)) {
      // Skip sectors beyond the file's new length. They are either cut off, or restored together with the old length.
      const span = sector * space.sectorBytes < size ? changedSpan(stable, cache, sector, space.sectorBytes) : null;
      if (span !== null) this.unsynced.push({ kind: "sector", fates: 2 + TEARS, data, span, lengthIndex: from });
    }
    this.#dirty.set(data, { stable, cache, from, to: this.unsynced.length });
  }

  /**
   * Makes `fates` consistent, in place. A directory operation that depends on a lost one becomes LOST, and data that is
   * unreachable after the crash is normalized to KEPT. Returns, for each item, whether its outcome was free to vary.
   */
  #constrain(fates: number[]): boolean[] {
    let tree: Tree | undefined;
    return this.unsynced.map((item, i) => {
      if (item.kind === "name") {
        const isFree = item.needs.every((need) => fates[need] === KEPT);
        if (!isFree) fates[i] = LOST;
        return isFree;
      }
      tree ??= this.#treeOf(fates);
      const isCut = item.kind === "sector" && item.span[0] >= this.#length(item.lengthIndex, fates);
      const isFree = tree.files.has(item.data) && !isCut;
      if (!isFree) fates[i] = KEPT;
      return isFree;
    });
  }

  #length(index: number, fates: Fates): number {
    return (this.unsynced[index] as Unsynced & { kind: "length" }).lengths[fates[index]!]!;
  }

  #treeOf(fates: Fates): Tree {
    const key = fates.slice(0, this.#operations.length).join("");
    if (this.#tree?.key === key) return this.#tree;
    const changed = new Map<DirectoryNode, Map<string, Node>>();
    for (const [i, { changes }] of this.#operations.entries()) {
      if (fates[i] !== KEPT) continue;
      for (const { directory, name, after } of changes) {
        const names = changed.get(directory) ?? new Map(directory.stable);
        changed.set(directory, names);
        if (after === null) names.delete(name);
        else names.set(name, after);
      }
    }
    const entries: Tree["entries"][number][] = [];
    const files = new Set<FileData>();
    const visit = (directory: DirectoryNode, prefix: string): void => {
      for (const [name, node] of changed.get(directory) ?? directory.stable) {
        const path = `${prefix}/${name}`;
        entries.push({ path, hash: hashText32(path), node });
        if (node.isDirectory) visit(node, path);
        else files.add(node.data);
      }
    };
    visit(this.#root, "");
    this.#tree = { key, entries, files };
    return this.#tree;
  }

  #contents(data: FileData, fates: Fates): Contents {
    const file = this.#dirty.get(data);
    if (file === undefined) {
      const contents = this.#clean.get(data) ?? hashed(readCache(data, 0, data.size));
      this.#clean.set(data, contents);
      return contents;
    }
    const bytes = file.stable.slice();
    for (let i = file.from + 1; i < file.to; i += 1) {
      const { span } = this.unsynced[i] as Unsynced & { kind: "sector" };
      if (fates[i] === KEPT) bytes.set(file.cache.subarray(...span), span[0]);
      else if (fates[i] !== LOST)
        applyTear(bytes, file.cache, span, tearOf(fates[i]!, span), (at) => isSynced(data, at));
    }
    return hashed(bytes.subarray(0, this.#length(file.from, fates)));
  }
}

function hashed(bytes: Uint8Array): Contents {
  let lo = 0x811c9dc5 | 0;
  let hi = 0x3c6ef372;
  for (let i = 0; i < bytes.length; i += 1) {
    lo = Math.imul(lo ^ bytes[i]!, 0x01000193);
    hi = Math.imul(hi ^ (hi >>> 15) ^ bytes[i]!, 0x2c1b3c6d) + 1;
  }
  return { bytes, lo: avalanche(lo), hi: avalanche(hi) };
}
