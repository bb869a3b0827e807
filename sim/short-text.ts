/** Shortens the text of a value for display. It keeps the end, which usually holds the most recently added items. */

/** Matches a JSON array of at least 24 characters that contains no nested arrays or objects. */
const FLAT_LIST = /\[([^[\]{}]{24,})\]/g;
const ITEM = /(?:"(?:[^"\\]|\\.)*"|[^,"])+/g;
const ITEMS_KEPT = [64, 16, 8, 4, 2];

/**
 * Removes leading items from long JSON arrays in `text`, until it fits into `length` or the arrays have two items left.
 * Items listed in `values` are always kept.
 */
export function withShortLists(text: string, length: number, values: readonly string[] = []): string {
  let short = text;
  for (const count of ITEMS_KEPT) {
    if (short.length <= length) break;
    short = text.replace(FLAT_LIST, (list, inner: string) => {
      const items = inner.match(ITEM) ?? [];
      if (items.length <= count + 1) return list;
      const isKept = items.map(
        (item, i) => i >= items.length - count || values.includes(item.replace(/^ ?"?|"$/g, "")),
      );
      return `[${items.flatMap((item, i) => (isKept[i] ? item : i === 0 || isKept[i - 1] ? "…" : []))}]`;
    });
  }
  return short;
}

/** Shortens a text to `length` characters by replacing its middle with "…". A text that fits is unchanged. */
export function withEnds(text: string, length: number): string {
  const half = length >> 1;
  return text.length > length ? `${text.slice(0, length - half - 1)}…${text.slice(-half)}` : text;
}
