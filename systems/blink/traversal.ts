/**
 * Finds pages, and performs the steps of splits and merges. Other operations may change the tree at any await.
 *
 * A traversal that encounters an unlinked page adds that page's right sibling to the parent, even after a crash. A
 * freed id can be reused at once, because a traversal checks the tree, level and low key of every page.
 */
import type { Context } from "./context.ts";
import { corruption } from "./files.ts";
import { compareKeys, Page } from "./page.ts";
import type { Pages } from "./pages.ts";
import { absorb, link, needsLink, rewrite, shrink, unlink } from "./steps.ts";

/** A search position: at a key, or just below it. A null key with `isBelow` means the position after all keys. */
export type Place =
  | { readonly key: Uint8Array; readonly isBelow: false }
  | { readonly key: Uint8Array | null; readonly isBelow: true };

export function at(key: Uint8Array): Place {
  return { key, isBelow: false };
}

function isAtOrAfter({ key, isBelow }: Place, fence: Uint8Array): boolean {
  return key === null || fence.length === 0 || compareKeys(key, fence) >= (isBelow ? 1 : 0);
}

function childAt(page: Page, place: Place): number {
  if (!place.isBelow) return page.child(page.floor(place.key));
  return page.child(place.key === null ? page.count - 1 : Math.max(0, page.rank(place.key) - 1));
}

/** A read that needs this many records from the log consolidates the page. */
const READS_MAX = 3;

export class Traversal {
  readonly #pages: Pages;
  readonly #context: Context;

  constructor(pages: Pages) {
    this.#pages = pages;
    this.#context = pages.context;
  }

  /**
   * Returns the id of the leaf that covers the key, using only cached index pages. Returns 0 if a page on the path is
   * not cached, or has an incomplete split.
   */
  route(tree: number, key: Uint8Array): number {
    const pages = this.#pages;
    for (let id = tree; ; ) {
      const page = pages.peek(id);
      if (page === undefined) return 0;
      if (page.level === 0) return id;
      id = page.child(page.floor(key));
      if (pages.isUnlinked(id)) return 0;
      if (page.level === 1) return id;
    }
  }

  async findLeaf(tree: number, place: Place, hint: number = 0): Promise<Page> {
    return (await this.#find(tree, place, 0, hint || tree))!;
  }

  /** Whether the page must be consolidated before it gets another delta. */
  isFull(id: number): boolean {
    const { deltas, deltaBytes } = this.#pages.table;
    const { deltasMax, pageBytes } = this.#context.settings;
    return deltas[id]! >= deltasMax || deltaBytes[id]! >= pageBytes;
  }

  /** Whether a reader should consolidate the page that it has loaded. */
  needsConsolidation(page: Page): boolean {
    if (this.#pages.table.deltas[page.id] === 0) return false;
    return page.reads >= READS_MAX || this.isFull(page.id) || (this.#isSmall(page) && page.id !== page.tree);
  }

  /** Consolidates a page, and splits or merges it if its size requires that. Does nothing if `page` is out of date. */
  async reshape(page: Page, shouldCache: boolean = true): Promise<void> {
    const lefts = rewrite(this.#pages, page, shouldCache);
    if (lefts === undefined) return;
    for (const id of lefts) await this.#completeSplitOf(id, shouldCache);
    if (lefts.length === 0 && this.#isSmall(page)) await this.#merge(page);
  }

  /**
   * Returns the page at `level` that covers `place`, searching from page `start`. Undefined if the tree has no such
   * level.
   */
  async #find(tree: number, place: Place, level: number, start: number): Promise<Page | undefined> {
    const pages = this.#pages;
    let restartedAt = -1;
    for (let id = start; ; ) {
      const view = pages.peek(id);
      let page = view ?? (await pages.load(id));
      if (page !== undefined && id === tree && page.level < level) return undefined;
      // The id may have been freed and reused since it was read. The search can continue from any page of this tree
      // that starts at or before `place` and is high enough. Otherwise it restarts from the root.
      if (page === undefined || page.tree !== tree || page.level < level || !isAtOrAfter(place, page.low)) {
        if (restartedAt === pages.changes) throw corruption(`Page ${id} in ${this.#context.directory} is misplaced.`);
        this.#context.reached("restart");
        restartedAt = pages.changes;
        id = tree;
        continue;
      }
      const isBeyond = page.right !== 0 && isAtOrAfter(place, page.high);
      const isFound = !isBeyond && page.level === level;
      const shouldHelp = needsLink(pages, page) && pages.log.failure === null;
      if (view !== undefined && (isFound || shouldHelp))
        page = new Page(id, page.stamp, this.#context.scratch.copy(page.bytes));
      if (shouldHelp && (await this.#completeSplit(page))) this.#context.reached("helped");
      if (isFound) return page;
      if (isBeyond) this.#context.reached("move-right");
      id = isBeyond ? page.right : childAt(page, place);
    }
  }

  async #completeSplitOf(id: number, shouldCache: boolean): Promise<void> {
    const left = await this.#pages.load(id, shouldCache);
    if (left !== undefined) await this.#completeSplit(left);
  }

  /**
   * Adds the right sibling of `left` to the level above, if that is still needed. Returns true if this call added it.
   */
  async #completeSplit(left: Page): Promise<boolean> {
    const pages = this.#pages;
    while (needsLink(pages, left)) {
      const parent = await this.#find(left.tree, at(left.high), left.level + 1, left.tree);
      if (parent === undefined) return false;
      if (!link(pages, left, parent)) continue;
      if (this.isFull(parent.id) || parent.size > this.#context.settings.pageBytes)
        await this.#reshapeLatest(parent.id);
      return true;
    }
    return false;
  }

  async #reshapeLatest(id: number): Promise<void> {
    const page = await this.#pages.load(id);
    if (page !== undefined) await this.reshape(page);
  }

  #isSmall(page: Page): boolean {
    return page.size < this.#context.settings.pageBytes / 4 || (page.level > 0 && page.count === 1);
  }

  /** Makes one attempt to merge a small page with a sibling under the same parent, or to shrink a small root. */
  async #merge(page: Page): Promise<void> {
    const pages = this.#pages;
    if (page.id === page.tree) return await this.#shrink(page.tree);
    const parent = await this.#find(page.tree, at(page.low), page.level + 1, page.tree);
    if (parent === undefined) return;
    if (parent.count === 1) return await this.#merge(parent);
    const index = Math.max(1, parent.floor(page.low));
    const left = await pages.load(parent.child(index - 1));
    const right = await pages.load(parent.child(index));
    if (left === undefined || right === undefined || !this.#fitTogether(left, right)) return;
    if (!unlink(pages, parent, index)) return;
    if (this.#context.shouldYield()) await this.#context.sleep();
    if (absorb(pages, left, right)) return await this.#reshapeLatest(parent.id);
    this.#context.reached("merge-abandoned");
    await this.#completeSplitOf(left.id, true);
  }

  /**
   * True if two siblings may merge: they fit in one page, or one is an empty leaf or an index page with a single child.
   */
  #fitTogether(left: Page, right: Page): boolean {
    const countMin = Math.min(left.count, right.count);
    return countMin === Math.min(left.level, 1) || left.size + right.size <= this.#context.settings.pageBytes;
  }

  async #shrink(tree: number): Promise<void> {
    for (;;) {
      const root = await this.#pages.load(tree);
      if (root === undefined || root.level === 0) return;
      const child = await this.#pages.load(root.child(0));
      if (child === undefined || !shrink(this.#pages, root, child)) return;
    }
  }
}
