/**
 * Returns a copy of nested arrays and plain objects, which may have cycles, with `replace` applied to all remaining
 * values.
 */
export function mapDeep(
  value: unknown,
  replace: (leaf: unknown) => unknown,
  copies: Map<unknown, object> = new Map(),
): unknown {
  const isPlain = typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
  if (!isPlain && !Array.isArray(value)) return replace(value);
  if (copies.has(value)) return copies.get(value);
  const copy = isPlain ? {} : [];
  copies.set(value, copy);
  for (const [name, each] of Object.entries(value as object)) Reflect.set(copy, name, mapDeep(each, replace, copies));
  return copy;
}
