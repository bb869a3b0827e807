/** Compares the names of fields, columns and resources, whatever their case and number. */

/** "order item id" for orderItemId, order_item_id and order-item-id. */
export function wordsOf(text: string): string {
  return (text.replace(/([a-z\d])([A-Z])/g, "$1 $2").match(/[a-z\d]+/gi) ?? []).join(" ").toLowerCase();
}

export function plain(name: string): string {
  return name.replace(/[^a-z\d]/gi, "").toLowerCase();
}

/** The kind of resource that a name stands for: "category" for Categories. */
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

/** Keeps the first of those with the same JSON. */
export function distinct<T>(all: readonly T[]): T[] {
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values()];
}
