/** Makes a proxy acceptable to the structured clone algorithm, which otherwise rejects every proxy. */
import { types } from "node:util";
import { type AnyFunction, copyProperties, makeReplace } from "../runtime/guards/kit.ts";

/**
 * Makes clones treat `proxy` like `real`, wherever it is in the cloned value. Returns a function that ends this. Two
 * functions cover all of Node's messaging, because `workerData`, `setEnvironmentData` and the `postMessage` of workers
 * and broadcast channels all use a message port.
 */
export function cloneProxyAs(proxy: object, real: object): () => void {
  const retrying = (clone: AnyFunction): AnyFunction =>
    copyProperties(function (this: unknown, ...args: unknown[]) {
      try {
        return clone.apply(this, args);
      } catch (error) {
        if (Object(error).name !== "DataCloneError") throw error;
        // A clone that fails has transferred nothing, so it can be repeated.
        return clone.apply(this, args.with(0, substituted(args[0], proxy, real)));
      }
    }, clone);
  const { replace, undo } = makeReplace();
  replace(globalThis, "structuredClone", retrying);
  replace(MessagePort.prototype, "postMessage", retrying);
  return undo;
}

/**
 * Returns `root` with `real` in place of `proxy`. Only the objects that lead to `proxy` are copied, so that all others,
 * such as ports and file handles, stay what they are. Shared and cyclic references survive.
 */
function substituted(root: unknown, proxy: object, real: object): unknown {
  // Both loops also visit the entries that they add.
  const holders = new Map<unknown, object[]>([[root, []]]);
  for (const value of holders.keys())
    for (const part of entriesOf(value).flat()) {
      if (!holders.has(part)) holders.set(part, []);
      holders.get(part)?.push(value as object);
    }
  const copies = new Map<unknown, object>([[proxy, real]]);
  for (const value of copies.keys())
    for (const holder of holders.get(value) ?? []) if (!copies.has(holder)) copies.set(holder, emptyLike(holder));
  const copyOf = (value: unknown): unknown => copies.get(value) ?? value;
  for (const [original, copy] of copies)
    for (const [key, value] of entriesOf(original)) {
      if (copy instanceof Map) copy.set(copyOf(key), copyOf(value));
      else if (copy instanceof Set) copy.add(copyOf(value));
      else Object.defineProperty(copy, key as string, { value: copyOf(value), enumerable: true, configurable: true });
    }
  return copyOf(root);
}

/** Returns the keys and values that a clone of `value` copies. Returns none for a proxy. */
function entriesOf(value: unknown): [unknown, unknown][] {
  if (typeof value !== "object" || value === null || types.isProxy(value) || ArrayBuffer.isView(value)) return [];
  if (types.isMap(value) || types.isSet(value)) return [...value.entries()];
  if (types.isNativeError(value)) return Object.getOwnPropertyNames(value).map((key) => [key, Reflect.get(value, key)]);
  return Object.entries(value);
}

function emptyLike(value: object): object {
  if (types.isMap(value)) return new Map();
  if (types.isSet(value)) return new Set();
  if (types.isNativeError(value)) return Object.setPrototypeOf(new Error(), Object.getPrototypeOf(value));
  return Array.isArray(value) ? new Array(value.length) : {};
}
