/**
 * Copies a message between threads with the structured clone algorithm. V8 does not know the simulated ports, so each
 * port is cloned as a marker, which the receiver replaces with a port of its own.
 */
import { types } from "node:util";

export type Clone = {
  /** The buffers of shared memory that the message refers to. */
  readonly shared: readonly SharedArrayBuffer[];
  /**
   * Returns the copied message, in which the receiver's `ports` replace the transferred ports. Call this function only
   * once.
   */
  open(ports: readonly object[]): unknown;
};

const MARKER = "transferMarker";

/**
 * Returns the placeholder object that stands for a port in the message that is being cloned. Null while no message is
 * being cloned.
 */
let markerOf: ((port: object) => object) | null = null;

/** Gives a port the enumerable getter through which `clone` finds the port at any depth of a message. */
export function makeTransferable(port: object): void {
  Object.defineProperty(port, MARKER, { enumerable: true, get: () => markerOf?.(port) });
}

/** Clones `value`, and detaches `buffers`. Throws what Node throws for a value that cannot be cloned. */
export function clone(value: unknown, ports: readonly object[], buffers: readonly ArrayBuffer[]): Clone {
  const markers = ports.map(() => ({}));
  const outer = markerOf;
  markerOf = (port) => markers[ports.indexOf(port)] ?? throwUnlisted();
  let copy: [unknown, object[]];
  try {
    copy = structuredClone([value, markers], { transfer: [...buffers] });
  } finally {
    markerOf = outer;
  }
  const shared: SharedArrayBuffer[] = [];
  replaceDeep(copy, (object) => {
    // Typed arrays and the memories of WebAssembly have the property `buffer`.
    const buffer: unknown = Reflect.get(object, "buffer") ?? object;
    if (types.isSharedArrayBuffer(buffer)) shared.push(buffer);
    return object;
  });
  return {
    shared,
    open(received) {
      if (ports.length > 0)
        replaceDeep(copy, (object) => received[copy[1].indexOf(Reflect.get(object, MARKER))] ?? object);
      return copy[0];
    },
  };
}

function throwUnlisted(): never {
  const error = new TypeError("Object that needs transfer was found in message but not listed in transferList");
  throw Object.assign(error, { code: "ERR_MISSING_TRANSFERABLE_IN_TRANSFER_LIST" });
}

/** Replaces each object within a structured clone by `replace(object)`, in place. Replacements are not searched. */
function replaceDeep(root: object, replace: (object: object) => object): void {
  const containers = new Set([root]);
  const visit = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null) return value;
    const replaced = replace(value);
    if (replaced === value && !ArrayBuffer.isView(value)) containers.add(value);
    return replaced;
  };
  // The set grows during the iteration, which therefore needs no recursion and ends on cycles.
  for (const container of containers) {
    if (container instanceof Map || container instanceof Set) {
      const entries = [...container.entries()];
      container.clear();
      for (const [key, value] of entries)
        if (container instanceof Map) container.set(visit(key), visit(value));
        else container.add(visit(value));
    }
    for (const key of container instanceof Error ? ["cause"] : Object.keys(container)) {
      const value: unknown = Reflect.get(container, key);
      const replaced = visit(value);
      if (!Object.is(replaced, value)) Reflect.set(container, key, replaced);
    }
  }
}
