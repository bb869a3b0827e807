/** Implements the operations of a B-link database. Callers have already validated and copied the arguments. */
import { setU48 } from "../storage/u48.ts";
import type { CommitRecord } from "../../checkers/storage/record.ts";
import type { Channel, Timer } from "../../sim/host.ts";
import { getU32 } from "../kit/bytes.ts";
import { StorageError } from "../storage/store.ts";
import { Slab } from "../storage/slab.ts";
import { Cleaner } from "./cleaner.ts";
import type { Context } from "./context.ts";
import { describeWrite } from "./observation.ts";
import { buildPage, rootShape } from "./page-builder.ts";
import { compareKeys, type Page } from "./page.ts";
import { Pages } from "./pages.ts";
import { HEADER_BYTES, IDS, keyOf, newRecord, pageOf, setPage } from "./record.ts";
import type { Recovered } from "./recovery.ts";
import { newPointer } from "./steps.ts";
import { Subscribers } from "./subscribers.ts";
import { at, type Place, Traversal } from "./traversal.ts";
import type { SwapResult } from "./types.ts";

/** The root page id of the catalogue, the tree that maps the names of other trees to their roots. */
export const CATALOGUE = 1;
export const DEFAULT_TREE = 2;
/**
 * Maximum number of generated ids that one sync reserves. Each reservation is twice as large as the last, up to this.
 */
const LEASE_MAX = 65_536;
/** Size of the slabs that returned values are copied into, and so the most memory that a small retained value pins. */
const RESULT_BYTES = 8_192;

export type Space = { readonly name: string; readonly root: number };

/**
 * A delta record waiting to be added to a leaf. `stamp` is the version of the leaf that was found to cover its key, or
 * 0 if no leaf has been found yet.
 */
export type Update = { readonly space: Space; readonly delta: Uint8Array; stamp: number };

export class Engine {
  readonly context: Context;
  readonly pages: Pages;
  readonly cleaner: Cleaner;
  readonly subscribers: Subscribers = new Subscribers();
  readonly #traversal: Traversal;
  readonly #commits: Channel<CommitRecord>;
  readonly #results = new Slab(RESULT_BYTES);
  #flushTimer: Timer | null = null;
  #nextId: number;
  /** Generated ids below this limit are durably reserved, and can be returned without a sync. */
  #leasedIds: number;
  #lease = 1;

  constructor(context: Context, { log, table, snapshotAddress, snapshotBytes }: Recovered) {
    this.context = context;
    this.pages = new Pages(context, log, table);
    this.#traversal = new Traversal(this.pages);
    this.#commits = context.host.channel("storage-commit");
    this.#nextId = table.idLimit;
    this.#leasedIds = table.idLimit;
    if (table.size <= DEFAULT_TREE)
      this.pages.commit(
        "create",
        [CATALOGUE, DEFAULT_TREE].map((root) => buildPage(context, rootShape(root, 0), [])),
      );
    this.cleaner = new Cleaner(this.pages, this.#traversal, snapshotAddress, snapshotBytes);
  }

  /**
   * Looks up a key. Returns synchronously if the leaf is cached and needs no consolidation. The key is copied if
   * needed.
   */
  get(tree: number, key: Uint8Array): Uint8Array | undefined | Promise<Uint8Array | undefined> {
    const id = this.#traversal.route(tree, key);
    const leaf = this.#traversal.isFull(id) ? undefined : this.pages.peek(id);
    if (leaf !== undefined) return this.#resultOf(leaf.lookUp(key));
    const copy = this.context.scratch.copy(key);
    return this.readLeaf(tree, at(copy), id).then((page) => this.#resultOf(page.lookUp(copy)));
  }

  /**
   * Finds the leaf for a read, and consolidates it if that makes later reads cheaper. `hint` is a page id to try first.
   */
  async readLeaf(tree: number, place: Place, hint: number = 0): Promise<Page> {
    const leaf = await this.#traversal.findLeaf(tree, place, hint);
    if (!this.#traversal.needsConsolidation(leaf) || this.pages.log.failure !== null) return leaf;
    this.context.reached("read-consolidates");
    try {
      await this.#traversal.reshape(leaf, false);
      if (this.cleaner.isDue) await this.cleaner.makeRoom();
    } catch (error) {
      // The read itself has succeeded, so ignore a storage error. Operations that need the failed part will report it.
      if (!(error instanceof StorageError)) throw error;
    }
    return leaf;
  }

  /**
   * Writes a batch atomically. Finds each update's leaf, and retries until all leaves cover their keys at the same
   * moment.
   */
  async write(updates: readonly Update[]): Promise<void> {
    const { pages } = this;
    pages.log.check();
    if (this.cleaner.isDue) await this.cleaner.makeRoom();
    const hasLeaf = ({ delta, stamp }: Update): boolean => stamp !== 0 && pages.hasSameRange(pageOf(delta), stamp);
    do {
      for (const update of updates) {
        if (hasLeaf(update)) continue;
        if (update.stamp !== 0) this.context.reached("stale-target");
        const key = keyOf(update.delta);
        // A blind write: find the leaf's id, but do not read the leaf unless its delta chain is full.
        let id = this.#traversal.route(update.space.root, key);
        update.stamp = pages.table.head[id]!;
        if (update.stamp === 0 || this.#traversal.isFull(id))
          ({ id, stamp: update.stamp } = await this.#writableLeaf(update.space.root, key, id));
        setPage(update.delta, id);
      }
      if (this.context.shouldYield()) await this.context.sleep();
    } while (!updates.every(hasLeaf));
    if (updates.length > 0) this.#commit(updates);
  }

  async swap(update: Update, expected: Uint8Array | undefined): Promise<SwapResult> {
    const key = keyOf(update.delta);
    this.pages.log.check();
    if (this.cleaner.isDue) await this.cleaner.makeRoom();
    for (;;) {
      const leaf = await this.#writableLeaf(update.space.root, key, 0);
      const current = leaf.lookUp(key);
      const isEqual =
        current === undefined || expected === undefined ? current === expected : compareKeys(current, expected) === 0;
      if (!isEqual) return { isSwapped: false, current: this.#resultOf(current) };
      if (!this.pages.isCurrent(leaf)) continue;
      setPage(update.delta, leaf.id);
      this.#commit([update]);
      return { isSwapped: true };
    }
  }

  /** Returns the root page id of the named tree, and creates the tree if it does not exist. */
  async openTree(name: Uint8Array): Promise<number> {
    const { pages } = this;
    const known = await this.get(CATALOGUE, name);
    if (known !== undefined) return getU32(known, 0);
    if (this.cleaner.isDue) await this.cleaner.makeRoom();
    for (;;) {
      const leaf = await this.#writableLeaf(CATALOGUE, name, 0);
      const entry = leaf.lookUp(name);
      if (entry !== undefined) return getU32(entry, 0);
      if (!pages.isCurrent(leaf)) continue;
      const root = pages.allocate();
      pages.commit("create", [buildPage(this.context, rootShape(root, 0), []), newPointer(pages, leaf.id, name, root)]);
      this.#flushLater();
      return root;
    }
  }

  async generateId(): Promise<number> {
    const { table, log } = this.pages;
    while (this.#nextId >= this.#leasedIds) {
      if (table.idLimit === this.#leasedIds) {
        const record = newRecord(this.context, IDS, 0, HEADER_BYTES + 6);
        setU48(record, HEADER_BYTES, table.idLimit + this.#lease);
        this.#lease = Math.min(2 * this.#lease, LEASE_MAX);
        this.pages.commit("ids", [record]);
      }
      const limit = table.idLimit;
      await log.sync();
      this.#leasedIds = Math.max(this.#leasedIds, limit);
    }
    return this.#nextId++;
  }

  /** Takes a final checkpoint and closes the log. The caller must first wait for all running operations. */
  async close(): Promise<void> {
    this.#flushTimer?.cancel();
    this.subscribers.end();
    try {
      await this.cleaner.checkpoint();
    } finally {
      await this.pages.log.close();
    }
  }

  buffers(): ArrayBuffer[] {
    const snapshot = this.cleaner.lastSnapshot?.buffer as ArrayBuffer | undefined;
    return snapshot === undefined ? [this.pages.cacheBuffer] : [this.pages.cacheBuffer, snapshot];
  }

  /** Returns the leaf that covers the key, after consolidating it if its delta chain has no room for another delta. */
  async #writableLeaf(tree: number, key: Uint8Array, hint: number): Promise<Page> {
    for (let id = hint; ; ) {
      const leaf = await this.#traversal.findLeaf(tree, at(key), id);
      if (!this.#traversal.isFull(leaf.id)) return leaf;
      await this.#traversal.reshape(leaf);
      id = leaf.id;
    }
  }

  #resultOf(value: Uint8Array | undefined): Uint8Array | undefined {
    return value === undefined ? undefined : this.#results.copy(value);
  }

  #commit(updates: readonly Update[]): void {
    this.pages.commit(
      "write",
      updates.map(({ delta }) => delta),
    );
    if (this.#commits.hasSubscribers)
      this.#commits.publish({ changes: updates.map(({ space, delta }) => describeWrite(space.name, delta)) });
    for (const { space, delta } of updates) this.subscribers.notify(space.root, delta);
    this.#flushLater();
  }

  #flushLater(): void {
    const { host, settings } = this.context;
    if (this.#flushTimer !== null || settings.flushEveryMs === 0) return;
    this.#flushTimer = host.timers.after(1000 * settings.flushEveryMs, () => {
      this.#flushTimer = null;
      // The error can be ignored here: it stops the log, so the next write reports it.
      return this.pages.log.sync().catch(() => undefined);
    });
  }
}
