/** JSON for values that must come back as they were. `JSON.stringify` silently turns a Map into {} and NaN into null. */

/** Throws TypeError, which begins with `what`, for a value that JSON would change. Undefined fields are left out. */
export function strictJson(value: unknown, what: string): string {
  return JSON.stringify(value, function (this: { readonly [key: string]: unknown }, key: string): unknown {
    // The replacer's second argument has already been through toJSON.
    const item = this[key];
    const unfit = item === undefined && value !== undefined && !Array.isArray(this) ? null : unfitName(item);
    if (unfit === null) return item;
    throw new TypeError(`${what}: JSON cannot hold ${unfit}${key === "" ? "" : ` at ${JSON.stringify(key)}`}.`);
  });
}

function unfitName(item: unknown): string | null {
  if (item === null || typeof item === "string" || typeof item === "boolean" || Array.isArray(item)) return null;
  if (typeof item === "number" || item === undefined) return Number.isFinite(item) ? null : `${item}`;
  const name: string = Object.getPrototypeOf(item)?.constructor?.name ?? "Object";
  return name === "Object" ? null : `the ${name || "object"}`;
}
