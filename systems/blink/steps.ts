/**
 * The atomic steps that change the structure of a tree; tla/specs/blink specifies them. Each step checks that the page
 * versions passed to it are still valid, and returns whether it took effect.
 *
 * A split divides a page (`rewrite`), and later gives the new sibling its entry in the parent (`link`). A merge does
 * the reverse: `unlink`, then `absorb`. Between the two steps of either, the left page is marked as unlinked. The root
 * keeps its id: it grows by moving its entries to new pages, and shrinks by taking those of its only child.
 */
import { setU32 } from "../kit/bytes.ts";
import { buildPage, cutsOf, entriesOf, NO_BYTES, rootShape, separatorAt, shapeOf } from "./page-builder.ts";
import type { Page } from "./page.ts";
import type { Pages } from "./pages.ts";
import { FREE, LINKED, newDelta, newRecord, UNLINKED } from "./record.ts";

/** Creates a delta for `page` that maps `key` to the page id `target`. */
export function newPointer({ context }: Pages, page: number, key: Uint8Array, target: number): Uint8Array {
  const value = new Uint8Array(4);
  setU32(value, 0, target);
  return newDelta(context, page, key, value);
}

/**
 * Replaces a page and its deltas with one base record, or splits it into several pages if it is too large. Returns the
 * ids of the pages whose new right sibling still needs a parent entry, or undefined if `page` is out of date.
 */
export function rewrite(pages: Pages, page: Page, shouldCache: boolean): number[] | undefined {
  const { context } = pages;
  if (!pages.isCurrent(page)) {
    context.reached("stale-rewrite");
    return undefined;
  }
  const cuts = cutsOf(page, context.settings.pageBytes);
  if (cuts.length === 0) {
    pages.commit("consolidate", [page.bytes], shouldCache);
    return [];
  }
  const { tree, level } = page;
  const isRoot = page.id === tree;
  const ids = [isRoot ? pages.allocate() : page.id, ...cuts.map(() => pages.allocate())];
  const bounds = [0, ...cuts, page.count];
  const fences = [page.low, ...cuts.map((cut) => separatorAt(page, cut)), page.high];
  const records = ids.map((id, i) => {
    const shape = { id, tree, level, low: fences[i]!, high: fences[i + 1]!, right: ids[i + 1] ?? page.right };
    return buildPage(context, shape, [{ page, from: bounds[i]!, to: bounds[i + 1]! }]);
  });
  const lefts = ids.slice(0, -1);
  // The last piece inherits the old right sibling, so it is also marked as unlinked if the original page was.
  for (const id of pages.isUnlinked(page.id) ? ids : lefts) records.push(newRecord(context, UNLINKED, id));
  if (isRoot)
    records.push(buildPage(context, rootShape(tree, level + 1), [newPointer(pages, tree, NO_BYTES, ids[0]!)]));
  pages.commit(isRoot ? "grow" : "split", records, shouldCache);
  context.reached(isRoot ? "grow" : level === 0 ? "split" : "split-index");
  if (cuts.length > 1) context.reached("split-many");
  return lefts;
}

/** True if the right sibling of this version of `left` still lacks its entry in the level above. */
export function needsLink(pages: Pages, left: Page): boolean {
  return pages.isUnlinked(left.id) && pages.hasSameRange(left.id, left.stamp);
}

/**
 * Completes a split: adds an entry for the right sibling of `left` to `parent`, which must cover the sibling's low key.
 */
export function link(pages: Pages, left: Page, parent: Page): boolean {
  if (!needsLink(pages, left) || !pages.hasSameRange(parent.id, parent.stamp)) return false;
  pages.commit("link", [
    newPointer(pages, parent.id, left.high, left.right),
    newRecord(pages.context, LINKED, left.id),
  ]);
  return true;
}

/**
 * Begins a merge: removes the parent's entry at `index` (never 0), so that the child is reachable only through its left
 * sibling.
 */
export function unlink(pages: Pages, parent: Page, index: number): boolean {
  const { context } = pages;
  const left = parent.child(index - 1);
  if (!pages.isCurrent(parent) || pages.isUnlinked(left)) return false;
  pages.commit("unlink", [newDelta(context, parent.id, parent.key(index), null), newRecord(context, UNLINKED, left)]);
  context.reached("unlink");
  return true;
}

/** Completes a merge: moves the entries of `right`, which has no parent entry, into `left`, and frees `right`. */
export function absorb(pages: Pages, left: Page, right: Page): boolean {
  const { context } = pages;
  if (!pages.isCurrent(left) || !pages.isCurrent(right)) return false;
  if (left.right !== right.id || !pages.isUnlinked(left.id)) return false;
  pages.commit("merge", [
    buildPage(context, { ...shapeOf(left), high: right.high, right: right.right }, [entriesOf(left), entriesOf(right)]),
    newRecord(context, pages.isUnlinked(right.id) ? UNLINKED : LINKED, left.id),
    newRecord(context, FREE, right.id),
  ]);
  context.reached(left.level === 0 ? "merge" : "merge-index");
  return true;
}

/** Replaces the root by its first child, if that is the only page of its level. */
export function shrink(pages: Pages, root: Page, child: Page): boolean {
  const { context } = pages;
  if (!pages.isCurrent(root) || !pages.isCurrent(child) || child.right !== 0) return false;
  const base = buildPage(context, rootShape(root.id, child.level), [entriesOf(child)]);
  pages.commit("shrink", [base, newRecord(context, FREE, child.id)]);
  context.reached("shrink");
  return true;
}
