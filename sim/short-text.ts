/** Shortens the text of a value. What was added last is usually at its end, so the end stays. */

/** A list of JSON without lists or objects in it. */
const FLAT_LIST = /\[([^[\]{}]{24,})\]/g;
const ITEM = /(?:"(?:[^"\\]|\\.)*"|[^,"])+/g;
const ITEMS_KEPT = [64, 16, 8, 4, 2];

/** Cuts long lists at their fronts, until the text fits or they have two items. The `values` stay in them. */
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

/** Takes out the middle of a text that is too long. */
export function withEnds(text: string, length: number): string {
  const half = length >> 1;
  return text.length > length ? `${text.slice(0, length - half - 1)}…${text.slice(-half)}` : text;
}
