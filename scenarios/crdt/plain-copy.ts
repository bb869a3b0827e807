/** A copy of a document's value that receives only patches. It shares no code with the library's patches. */
import { compareText, type Patch } from "../../systems/crdt/index.ts";

type Container = { [key: string | number]: unknown };

/** Changes the copy in place. Throws RangeError for a patch that does not fit it. */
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
    // An assignment to the key "__proto__" would change the prototype.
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

/** JSON with sorted keys, because a copy gets its keys in the order of the patches. */
export function canonical(value: unknown): string {
  if (typeof value !== "object" || value === null) return String(JSON.stringify(value));
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`;
  const keys = Object.keys(value).sort(compareText);
  return `{${keys.map((key) => `${JSON.stringify(key)}:${canonical((value as Container)[key])}`).join()}}`;
}

/** Shows two values around their first difference. */
export function difference(found: unknown, wanted: unknown): string {
  const actual = canonical(found);
  const expected = canonical(wanted);
  let at = 0;
  while (at < actual.length && actual[at] === expected[at]) at += 1;
  const near = (text: string): string => text.slice(Math.max(0, at - 40), at + 40);
  return `…${near(actual)}…, expected …${near(expected)}…`;
}

/** Like a comparison of their canonical texts, but it skips the frozen values that both share. */
export function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (Array.isArray(a)) return Array.isArray(b) && a.length === b.length && a.every((it, i) => isSame(it, b[i]));
  if (Object(a) !== a || Object(b) !== b || Array.isArray(b)) return false;
  const keys = Object.keys(a as Container);
  const isShared = (key: string): boolean =>
    Object.hasOwn(b as Container, key) && isSame((a as Container)[key], (b as Container)[key]);
  return keys.length === Object.keys(b as Container).length && keys.every(isShared);
}
