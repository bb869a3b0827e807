/** Estimates whether a replica's state is large, at a cost that is small next to that of encoding the state. */

/** The estimated size of any encoded value, not counting the contents of strings and binary data. */
const VALUE_BYTES = 8;

/**
 * Returns true if the encoding of `state` probably exceeds `bytesMax`, and stops as soon as that is clear. It counts
 * enumerable properties, maps, sets and binary data, but cannot see private fields.
 */
export function isLargerThan(state: unknown, bytesMax: number): boolean {
  const seen = new Set<unknown>();
  const pending: object[] = [];
  let bytes = 0;
  const fits = (value: unknown): boolean => {
    bytes += VALUE_BYTES + (typeof value === "string" ? value.length : 0);
    if (typeof value === "object" && value !== null && !seen.has(value)) {
      seen.add(value);
      if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) bytes += value.byteLength;
      else pending.push(value);
    }
    return bytes <= bytesMax;
  };
  if (!fits(state)) return true;
  for (let holder = pending.pop(); holder !== undefined; holder = pending.pop()) {
    if (Array.isArray(holder) || holder instanceof Map || holder instanceof Set) {
      for (const value of holder) if (!fits(value)) return true;
      continue;
    }
    // Read descriptors, so that no getter of the user's runs.
    for (const key of Object.keys(holder))
      if (!fits(key) || !fits(Object.getOwnPropertyDescriptor(holder, key)?.value)) return true;
  }
  return false;
}
