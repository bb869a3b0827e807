/** Reads several keys in a transaction, with a randomly chosen access pattern. */
import type { AttemptContext } from "./base.ts";

/**
 * Returns the values of `keys`, which must be in ascending order, using sequential reads, concurrent reads, or scans in
 * either direction. With `isAtomic` it uses one scan, which sees a single snapshot even under read committed.
 */
export async function readKeys(
  { txn, host, pause }: AttemptContext,
  keys: readonly string[],
  isAtomic = false,
): Promise<(string | null)[]> {
  const way = isAtomic ? "scan" : host.random.pick(["single", "single", "concurrent", "scan", "pages"]);
  if (way === "concurrent") return Promise.all(keys.map((key) => txn.get(key)));
  const found = new Map<string, string | null>();
  if (way === "single") {
    for (const key of keys) {
      if (found.size > 0) await pause();
      found.set(key, await txn.get(key));
    }
    return [...found.values()];
  }
  const isBackward = host.random.chance(500_000);
  const limit = way === "pages" ? host.random.between(1, 2) : Number.MAX_SAFE_INTEGER;
  let span = { start: keys[0]!, end: `${keys.at(-1)}\0` };
  for (;;) {
    const page = await txn.scan({ ...span, limit, isBackward });
    const isOrdered = page.every(({ key }, i) => i === 0 || page[i - 1]!.key < key !== isBackward);
    const isWithin = page.every(({ key }) => key >= span.start && key < span.end && !found.has(key));
    host.always(isOrdered && isWithin && page.length <= limit, "scans-keep-their-options", () => ({
      span,
      limit,
      page,
    }));
    for (const { key, value } of page) found.set(key, value);
    if (page.length < limit) return keys.map((key) => found.get(key) ?? null);
    const last = page.at(-1)!.key;
    span = isBackward ? { ...span, end: last } : { ...span, start: `${last}\0` };
  }
}
