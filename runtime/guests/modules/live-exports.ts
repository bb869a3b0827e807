/**
 * Keeps imports from CommonJS modules live. The output of `tsc` reads an imported name on each use, but Seedbed's
 * transformed modules copy it into a variable. So they are notified when an export is assigned later, in a cycle or by
 * `export let`.
 */
import type { Internal } from "../internals.ts";

/** The listeners to call when a watched export is assigned, keyed by the setter of that property. */
const listenersOf = new WeakMap<object, (() => void)[]>();

/**
 * Calls `copy`, which reads an importer's names from `namespace`, now and whenever one of those names is assigned in
 * `exports`.
 */
export function followExports(exports: Internal, namespace: Internal, copy: (namespace: Internal) => void): void {
  const get = (_: object, name: string): unknown => {
    watch(exports, name)?.push(() => copy(namespace));
    return namespace[name];
  };
  copy(new Proxy(namespace, { get }));
  // Copy again with the real namespace, so that `import * as` does not keep the proxy.
  copy(namespace);
}

/**
 * Turns an export into an accessor and returns its list of listeners. Functions stay plain properties, as tracers and
 * stubs expect.
 */
function watch(exports: Internal, name: string): (() => void)[] | undefined {
  const found = Object.getOwnPropertyDescriptor(exports, name);
  if (found?.set !== undefined) return listenersOf.get(found.set);
  if (!found?.writable || !found.configurable || typeof found.value === "function") return undefined;
  const listeners: (() => void)[] = [];
  const set = function (this: object, value: unknown): void {
    // An object that inherits from the exports gets its own property, as it would without this setter.
    if (Object.prototype.isPrototypeOf.call(exports, this)) {
      Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
      return;
    }
    found.value = value;
    for (const listener of listeners) listener();
  };
  listenersOf.set(set, listeners);
  Object.defineProperty(exports, name, { get: () => found.value, set });
  return listeners;
}
