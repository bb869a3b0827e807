/** Builds BASE records (whole pages) from the entries of other pages. Pages never change in place. */
import { compareRanges } from "../storage/compare.ts";
import { setU32 } from "../kit/bytes.ts";
import type { Context } from "./context.ts";
import { COUNT_AT, HIGH_LENGTH_AT, LEVEL_AT, LOW_AT, LOW_LENGTH_AT, type Page, RIGHT_AT, TREE_AT } from "./page.ts";
import { BASE, ENTRY_AT, KEY_AT, keyEndOf, kindOf, newRecord, PUT, setU16 } from "./record.ts";

export type Shape = Pick<Page, "id" | "tree" | "level" | "low" | "high" | "right">;

/** An input for a new page: the entries [from, to) of an existing page, or a PUT record with one entry. */
export type Part = { readonly page: Page; readonly from: number; readonly to: number } | Uint8Array;

export const NO_BYTES: Uint8Array = new Uint8Array(0);

export function shapeOf({ id, tree, level, low, high, right }: Page): Shape {
  return { id, tree, level, low, high, right };
}

export function rootShape(tree: number, level: number): Shape {
  return { id: tree, tree, level, low: NO_BYTES, high: NO_BYTES, right: 0 };
}

export function entriesOf(page: Page): Part {
  return { page, from: 0, to: page.count };
}

export function buildPage(context: Context, shape: Shape, parts: readonly Part[]): Uint8Array {
  let count = 0;
  let size = 0;
  for (const part of parts) {
    const isRecord = part instanceof Uint8Array;
    count += isRecord ? 1 : part.to - part.from;
    size += isRecord ? part.length - ENTRY_AT + 4 : part.page.sizeOf(part.from, part.to);
  }
  const { low, high } = shape;
  let slot = LOW_AT + low.length + high.length;
  const bytes = newRecord(context, BASE, shape.id, slot + 4 + size);
  bytes[LEVEL_AT] = shape.level;
  setU32(bytes, TREE_AT, shape.tree);
  setU32(bytes, RIGHT_AT, shape.right);
  setU32(bytes, COUNT_AT, count);
  setU16(bytes, LOW_LENGTH_AT, low.length);
  setU16(bytes, HIGH_LENGTH_AT, high.length);
  bytes.set(low, LOW_AT);
  bytes.set(high, LOW_AT + low.length);
  let at = slot + 4 * (count + 1);
  for (const part of parts) {
    let entries: Uint8Array;
    if (part instanceof Uint8Array) {
      entries = part.subarray(ENTRY_AT);
      setU32(bytes, slot, at);
      slot += 4;
    } else {
      const { page, from, to } = part;
      const start = page.offset(from);
      entries = page.bytes.subarray(start, page.offset(to));
      for (let i = from; i < to; i++, slot += 4) setU32(bytes, slot, page.offset(i) - start + at);
    }
    bytes.set(entries, at);
    at += entries.length;
  }
  setU32(bytes, slot, at);
  return bytes;
}

function compareDeltas(a: Uint8Array, b: Uint8Array): number {
  return compareRanges(a, KEY_AT, keyEndOf(a), b, KEY_AT, keyEndOf(b));
}

/**
 * Returns a new BASE record: the page with `deltas` applied. They must be ordered newest first, and are sorted in
 * place.
 */
export function applyDeltas(context: Context, page: Page, deltas: Uint8Array[]): Uint8Array {
  // The sort is stable, so the newest delta of each key comes first.
  deltas.sort(compareDeltas);
  const parts: Part[] = [];
  let from = 0;
  for (let i = 0; i < deltas.length; i++) {
    const delta = deltas[i]!;
    if (i > 0 && compareDeltas(deltas[i - 1]!, delta) === 0) continue;
    const index = page.search(delta, KEY_AT, keyEndOf(delta));
    const to = index >= 0 ? index : ~index;
    if (to > from) parts.push({ page, from, to });
    if (kindOf(delta) === PUT) parts.push(delta);
    from = index >= 0 ? to + 1 : to;
  }
  parts.push({ page, from, to: page.count });
  return buildPage(context, page, parts);
}

/** Returns the entry indexes at which to split a page into pieces about three quarters full. Empty if the page fits. */
export function cutsOf(page: Page, pageBytes: number): number[] {
  const cuts: number[] = [];
  if (page.size <= pageBytes) return cuts;
  const target = page.size / Math.ceil(page.size / (0.75 * pageBytes));
  // Give each index page at least two children, so that every level has fewer pages than the level below.
  const countMin = page.level === 0 ? 1 : 2;
  for (let from = 0, i = countMin; i <= page.count - countMin; i++) {
    if (i - from < countMin || page.sizeOf(from, i) + page.sizeOf(i, i + 1) / 2 <= target) continue;
    cuts.push(i);
    from = i;
  }
  return cuts;
}

/**
 * Returns the low key of the new page that starts at entry `index` after a split. For a leaf, that is the shortest key
 * that separates this entry from the previous one.
 */
export function separatorAt(page: Page, index: number): Uint8Array {
  const key = page.key(index);
  if (page.level > 0) return key;
  const before = page.key(index - 1);
  let shared = 0;
  while (shared < before.length && before[shared] === key[shared]) shared++;
  return key.subarray(0, shared + 1);
}
