/**
 * Maintains a plain copy of a document's value by applying patches. It shares no code with the library, so it can check
 * the library's patches.
 */
import { compareText, type Patch } from "../../systems/crdt/index.ts";

type Container = { [key: string | number]: unknown };

/** Applies a patch to `copy` in place. Throws RangeError if the patch's path or range does not exist in the copy. */
export function applyPatch(copy: object, patch: Patch): void {
  const demand = (isMet: boolean): void => {
    if (!isMet) throw new RangeError(`the patch ${JSON.stringify(patch)} does not fit ${JSON.stringify(copy)}`);
  };
  let parent = copy as Container;
  for (const step of patch.path.slice(0, -1)) {
    demand(Object.hasOwn(parent, step));
    parent = parent[step] as Container;
  }
  const key = patch.path.at(-1)!;
  if ("value" in patch) {
    // Use `defineProperty`, because an assignment to the key "__proto__" would change the prototype.
    Object.defineProperty(parent, key, { value: patch.value, enumerable: true, writable: true, configurable: true });
    return;
  }
  demand(Object.hasOwn(parent, key));
  const target = parent[key] as string | unknown[];
  if ("position" in patch) {
    const { position, deleteCount, insert } = patch;
    demand(position >= 0 && position + deleteCount <= target.length && typeof insert === typeof target);
    if (typeof target !== "string") target.splice(position, deleteCount, ...insert);
    else parent[key] = target.slice(0, position) + insert + target.slice(position + deleteCount);
  } else if ("from" in patch) {
    demand(Math.min(patch.from, patch.to) >= 0 && Math.max(patch.from, patch.to) < target.length);
    (target as unknown[]).splice(patch.to, 0, ...(target as unknown[]).splice(patch.from, 1));
  } else delete parent[key];
}

/**
 * Returns JSON with sorted keys. Key order must not matter, because a copy built from patches gets its keys in the
 * order of the patches.
 */
export function canonical(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(JSON.stringify(value));
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`;
  const keys = Object.keys(value).sort(compareText);
  return `{${keys.map((key) => `${JSON.stringify(key)}:${canonical((value as Container)[key])}`).join()}}`;
}

/** Formats an excerpt of both values around their first difference, for an error message. */
export function difference(found: unknown, wanted: unknown): string {
  const actual = canonical(found);
  const expected = canonical(wanted);
  let at = 0;
  while (at < actual.length && actual[at] === expected[at]) at += 1;
  const near = (text: string): string => text.slice(Math.max(0, at - 40), at + 40);
  return `…${near(actual)}…, expected …${near(expected)}…`;
}

/**
 * True if two plain values are deeply equal, ignoring key order. It is faster than comparing canonical JSON, because it
 * skips objects that both values share.
 */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((it, i) => isSame(it, b[i]));
  if (Object(a) !== a || Object(b) !== b || Array.isArray(b)) return false;
  const keys = Object.keys(a as Container);
  const isShared = (key: string): boolean =>
    Object.hasOwn(b as Container, key) && isSame((a as Container)[key], (b as Container)[key]);
  return keys.length === Object.keys(b as Container).length && keys.every(isShared);
}
