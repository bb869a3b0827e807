/**
 * Maintains a plain copy of a document's value by applying patches. It shares no code with the library, so it can check
 * the library's patches.
 */
import type { Patch } from "../../systems/crdt/index.ts";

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
 * Describes the first path at which two plain values differ, with both values there. `name` is the name of the whole
 * value. Returns null if the values are equal.
 */
export function mismatch(name: string, found: unknown, expected: unknown): string | null {
  if (isSame(found, expected)) return null;
  const path: string[] = [];
  let [a, b] = [found, expected] as [Container, Container];
  while (Object(a) === a && Object(b) === b && a["length"] === b["length"]) {
    const own = (from: Container, key: string): Container =>
      (Object.hasOwn(from, key) ? from[key] : undefined) as Container;
    const key = Object.keys({ ...a, ...b }).find((each) => !isSame(own(a, each), own(b, each)));
    if (key === undefined) break;
    path.push(key);
    [a, b] = [own(a, key), own(b, key)];
  }
  return `${name}${path.length === 0 ? "" : ` at ${pathText(path)}`} is ${JSON.stringify(a)}, expected ${JSON.stringify(b)}`;
}

/** Formats a path as in JavaScript: `cards[0].text`. */
export function pathText(path: readonly string[]): string {
  const steps = path.map((step) =>
    /^[a-z]+$/i.test(step) ? `.${step}` : `[${/^\d+$/.test(step) ? step : JSON.stringify(step)}]`,
  );
  return steps.join("").replace(/^\./, "");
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
