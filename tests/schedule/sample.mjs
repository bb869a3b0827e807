// The sample of a table that one push runs.
import { createHash } from "node:crypto";

/**
 * The `count` items of this turn, in their given order. Successive turns go through all items before they repeat one.
 * The order of the turns follows a hash of the names, so that each sample has items from all over the table.
 */
export function sampleOf(items, { count, turn }) {
  if (count >= items.length) return items;
  const rankOf = ({ name }) => createHash("sha256").update(name).digest().readUInt32BE();
  const ranked = items.toSorted((x, y) => rankOf(x) - rankOf(y));
  const sample = Array.from({ length: count }, (_, i) => ranked[(turn * count + i) % ranked.length]);
  return items.filter((item) => sample.includes(item));
}
