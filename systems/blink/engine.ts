/** The operations of a database, on arguments that have been checked and copied. */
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

/** The tree that maps the names of the others to their roots. */
export const CATALOGUE = 1;
export const DEFAULT_TREE = 2;
/** One sync reserves twice as many ids as the last, up to this number. */
const LEASE_MAX = 65_536;
/** A value that the caller keeps holds on to at most this much memory. */
const RESULT_BYTES = 8_192;

export type Space = { readonly name: string; readonly root: number };

/** A delta on its way to a leaf. `stamp` is the version of the leaf that covered its key, or 0. */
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
  /** The ids below this are durably reserved. */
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

  /** Returns at once if the cache has the leaf, and that needs no consolidation. The key need not be a copy. */
  get(tree: number, key: Uint8Array): Uint8Array | undefined | Promise<Uint8Array | undefined> {
    const id = this.#traversal.route(tree, key);
    const leaf = this.#traversal.isFull(id) ? undefined : this.pages.peek(id);
    if (leaf !== undefined) return this.#resultOf(leaf.lookUp(key));
    const copy = this.context.scratch.copy(key);
    return this.readLeaf(tree, at(copy), id).then((page) => this.#resultOf(page.lookUp(copy)));
  }

  /** Finds a leaf for a reader, who consolidates it if that saves later reads some work. */
  async readLeaf(tree: number, place: Place, hint: number = 0): Promise<Page> {
    const leaf = await this.#traversal.findLeaf(tree, place, hint);
    if (!this.#traversal.isUntidy(leaf) || this.pages.log.failure !== null) return leaf;
    this.context.reached("read-consolidates");
    try {
      await this.#traversal.reshape(leaf, false);
      if (this.cleaner.isDue) await this.cleaner.makeRoom();
    } catch (error) {
      // The reader has its page. The error belongs to the operations that need what has failed.
      if (!(error instanceof StorageError)) throw error;
    }
    return leaf;
  }

  /** Finds the leaves of all updates, and commits in a step in which each of them still covers its key. */
  async write(updates: readonly Update[]): Promise<void> {
    const { pages } = this;
    pages.log.check();
    if (this.cleaner.isDue) await this.cleaner.makeRoom();
    const isAimed = ({ delta, stamp }: Update): boolean => stamp !== 0 && pages.hasSameRange(pageOf(delta), stamp);
    do {
      for (const update of updates) {
        if (isAimed(update)) continue;
        if (update.stamp !== 0) this.context.reached("stale-target");
        const key = keyOf(update.delta);
        // A delta is added blindly: its leaf is not read.
        let id = this.#traversal.route(update.space.root, key);
        update.stamp = pages.table.head[id]!;
        if (update.stamp === 0 || this.#traversal.isFull(id))
          ({ id, stamp: update.stamp } = await this.#writableLeaf(update.space.root, key, id));
        setPage(update.delta, id);
      }
      if (this.context.shouldYield()) await this.context.sleep();
    } while (!updates.every(isAimed));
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

  /** The root of the tree with this name, which is created if there is none. */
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

  /** No operation may be running. */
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

  /** A version of the key's leaf with room for another delta. */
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
      // A failure stops the log, so the next write reports it.
      return this.pages.log.sync().catch(() => undefined);
    });
  }
}
