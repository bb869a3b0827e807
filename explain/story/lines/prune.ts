/** Shortens nested data by leaving out whole items, so that what remains still reads as data. */
import { hasName } from "./line.ts";

/** An item of a list, an object or a call. It spans the text from `from` to just before `to`. */
type Item = {
  readonly from: number;
  to: number;
  readonly parent: Item | undefined;
  readonly siblings: Item[];
  readonly isListed: boolean;
  isNested: boolean;
};

const TOKEN = /"(?:[^"\\]|\\.)*"|[[\]{}(),]/g;

/**
 * Replaces nested items with "…" until `text` fits in `length`. Items without any of `values` go first, and then the
 * elements of a list that have no more of them than another element. Plain fields stay, since they identify their
 * record. A text without any of `values` is returned as it is.
 */
export function pruned(text: string, length: number, values: readonly string[]): string {
  if (text.length <= length || !values.some((value) => hasName(text, value))) return text;
  const items = itemsOf(text).filter(({ isNested }) => isNested);
  const hits = new Map(
    items.map((item) => [item, values.filter((value) => hasName(text.slice(item.from, item.to), value))]),
  );
  const isCovered = (item: Item): boolean =>
    item.isListed &&
    item.siblings.some(
      (other) => other.from > item.from && hits.get(item)!.every((value) => hits.get(other)?.includes(value)),
    );
  const spare = items
    .filter((item) => hits.get(item)!.length === 0 || isCovered(item))
    .sort((x, y) => hits.get(x)!.length - hits.get(y)!.length || x.to - x.from - (y.to - y.from));
  let gone: Item[] = [];
  let short = text;
  for (const item of spare) {
    if (short.length <= length) break;
    if (gone.some(({ from, to }) => from <= item.from && item.to <= to)) continue;
    gone = [...gone.filter(({ from }) => from < item.from || from >= item.to), item].sort((x, y) => x.from - y.from);
    const kept = [...gone, undefined].map((each, i) => text.slice(gone[i - 1]?.to ?? 0, each?.from));
    short = kept.join("…").replace(/…(?:, ?…)+/g, "…");
  }
  return short;
}

function itemsOf(text: string): Item[] {
  const items: Item[] = [];
  let open: Item | undefined;
  for (const { 0: token, index } of text.matchAll(TOKEN)) {
    const start = { from: index + (text[index + 1] === " " ? 2 : 1), to: text.length, isNested: false };
    if (/^[[{(]/.test(token)) {
      if (open) open.isNested = true;
      open = { ...start, parent: open, siblings: [], isListed: token === "[" };
    } else if (token.length === 1 && open) {
      open.to = index;
      open.siblings.push(open);
      items.push(open);
      open = token === "," ? { ...open, ...start } : open.parent;
    }
  }
  return items;
}
