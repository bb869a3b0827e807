/**
 * The output of `tsc` reads an imported name at each use, but our modules copy it into a variable. This lets them hear
 * of a CommonJS module that assigns an export later, as it does in a cycle or for `export let`.
 */
import type { Internal } from "../internals.ts";

/** What to call after an assignment, by the setter of the watched property. */
const listenersOf = new WeakMap<object, (() => void)[]>();

/** `copy` reads the importer's names from `namespace`. It is called again when one of them is assigned in `exports`. */
export function followExports(exports: Internal, namespace: Internal, copy: (namespace: Internal) => void): void {
  const get = (_: object, name: string): unknown => {
    watch(exports, name)?.push(() => copy(namespace));
    return namespace[name];
  };
  copy(new Proxy(namespace, { get }));
  // `import * as` must not keep the proxy.
  copy(namespace);
}

/** Functions stay plain properties, because tracers and stubs expect that when they wrap one. */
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
