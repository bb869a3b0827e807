/** A copy of a document's value that receives only patches. It shares no code with the library. */
import type { Patch } from "../../systems/crdt/index.ts";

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
