/**
 * Normalizes the names of fields, columns and resources, so that they can be compared regardless of case, punctuation
 * and plural endings.
 */

/** Splits a name into lower-case words: "order item id" for orderItemId, order_item_id and order-item-id. */
export function wordsOf(text: string): string {
  return (text.replace(/([a-z\d])([A-Z])/g, "$1 $2").match(/[a-z\d]+/gi) ?? []).join(" ").toLowerCase();
}

export function plain(name: string): string {
  return name.replace(/[^a-z\d]/gi, "").toLowerCase();
}

/** Returns the kind of resource that a name denotes, in lower case and singular: "category" for Categories. */
export function kindOf(name: string): string {
  const word = plain(name);
  if (/(?:ss|us)$/.test(word)) return word;
  return word
    .replace(/ies$/, "y")
    .replace(/(ss|x|ch|sh|tus)es$/, "$1")
    .replace(/([^su])s$/, "$1");
}

export function escaped(text: string): string {
  return text.replace(/[^\w]/g, "\\$&");
}

/** Removes values with the same JSON, keeping the order of first occurrence. */
export function distinct<T>(all: readonly T[]): T[] {
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}
