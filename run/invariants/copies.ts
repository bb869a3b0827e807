/**
 * Makes read-only copies of a state that its program mutates in place. A copy shares all unchanged parts with the copy
 * before it, so an unchanged state costs one traversal, and is recognized by its identity.
 *
 * A partial copy skips the large fields that no invariant has read. Such a field keeps its earlier copy, behind a
 * getter that aborts the invariant which reads it. The field is then copied from that moment on.
 */
import { showCompactly } from "../../checkers/differences.ts";
import { tagOf } from "../../checkers/linearizability/plain/data.ts";
import type { PlainData } from "../../sim/host.ts";
import { dataIn, describeLoss, type Loss } from "../../sim/plain-data.ts";

type Shape = "Object" | "Array" | "Map" | "Set" | "Uint8Array";

/**
 * The copy of a container. `keys` is empty unless the container is an object or a map. `value` is the read-only
 * container that is passed to invariants.
 */
type Container = {
  readonly shape: Shape;
  readonly keys: Copies;
  readonly items: Copies;
  readonly value: unknown;
  /** The number of values in the container, at any depth. */
  readonly size: number;
  /** Set if a partial copy has skipped this container: its earlier copy. */
  readonly skipped?: Container;
};

export type Copy = Container | string | number | bigint | boolean | null | undefined;
type Copies = readonly Copy[];

/** Thrown for a state that is not plain data. The message completes a sentence that begins with "the state of n1". */
export class NotData extends Error {}

/** A state that is nested deeper than this is taken to contain a cycle. */
const DEPTH_MAX = 200;
/** The amount that is added to `Copier.visits`, the measure of cost, for each item of a container that is rebuilt. */
const BUILD_VISITS = 8;
/** A partial copy skips only fields with at least this many values. A smaller one is cheaper to copy. */
const SKIPPED_SIZE_MIN = 8;
/** An object with more keys is taken for a dictionary. An invariant reads that as a whole, so no key is skipped. */
const FIELDS_MAX = 32;
const NONE: Copies = [];
const OUTDATED = new Error("The field has not been copied.");

export class Copier {
  /** The number of values that have been traversed so far, as a deterministic measure of cost. */
  visits = 0;
  /** The names of the fields of all objects that have been copied. */
  readonly fields: Set<string> = new Set();
  /** True while copies may skip the large fields whose names are not in `wanted`. */
  isPartial = false;
  readonly wanted: Set<string> = new Set();
  /** While this is an array, a read of a skipped field adds its name to it, and throws. Otherwise it gives old data. */
  skippedReads: string[] | null = null;

  /**
   * Returns a copy of `given`. If `given` still equals its `earlier` copy, returns that copy itself. Throws
   * NotData if `given` is not plain data.
   */
  copy(given: unknown, earlier?: Copy, depth = 0): Copy {
    if (typeof given !== "object" && typeof given !== "function" && typeof given !== "symbol") return given as Copy;
    const before = isContainer(earlier) ? (earlier.skipped ?? earlier) : earlier;
    if (this.#isSame(given, before)) return before;
    if (depth > DEPTH_MAX) throw new NotData("contains a cycle, as a socket or a timer does");
    const isPlain = given === null || given.constructor === Object || given instanceof Map || given instanceof Set;
    const value = isPlain ? given : dataIn(given, depth === 0 ? refuse : refuseOpaque);
    if (typeof value !== "object" || value === null) return value as Copy;
    const shape = shapeOf(value);
    const old = typeof before === "object" && before?.shape === shape ? before : undefined;
    const ownKeys = shape === "Object" ? Object.keys(value) : shape === "Map" ? [...(value as Table).keys()] : NONE;
    const keys = this.#copyAll(ownKeys, old?.keys ?? NONE, depth);
    const fields = shape === "Object" && keys === old?.keys && this.#maySkipIn(keys) ? keys : NONE;
    const items = this.#copyAll(itemsOf(shape, value), old?.items ?? NONE, depth, fields);
    if (keys === old?.keys && items === old.items) return old;
    if (shape === "Object" && keys !== old?.keys) for (const key of keys) this.fields.add(key as string);
    this.visits += BUILD_VISITS * items.length;
    const size = items.reduce((sum: number, item) => sum + sizeOf(item), 1);
    const built = items.some(isSkipped)
      ? this.#withSkipped(keys, items)
      : BUILDERS[shape](items.map(valueIn), keys.map(valueIn), value);
    return { shape, keys, items, size, value: built };
  }

  /** Returns true if a partial copy would skip this field, whose earlier copy is `copy`. */
  skips(field: Copy, copy: Copy): copy is Container {
    return isContainer(copy) && copy.size >= SKIPPED_SIZE_MIN && !this.wanted.has(field as string);
  }

  #maySkipIn(keys: Copies): boolean {
    return this.isPartial && keys.length <= FIELDS_MAX;
  }

  /** Builds the read-only value of an object with skipped fields. */
  #withSkipped(keys: Copies, items: Copies): unknown {
    const read = (field: string, item: Copy): unknown => {
      if (this.skippedReads === null) return valueIn(item);
      this.skippedReads.push(field);
      throw OUTDATED;
    };
    const fields = items.map((item, i) => {
      const field = keys[i] as string;
      return [
        field,
        { enumerable: true, ...(isSkipped(item) ? { get: () => read(field, item) } : { value: valueIn(item) }) },
      ];
    });
    return Object.freeze(Object.defineProperties({}, Object.fromEntries(fields)));
  }

  /**
   * Returns true if `given` still equals its earlier `copy`. This is a fast path that allocates nothing, and handles
   * only plain objects, arrays, maps and sets. It returns false for instances of other classes.
   */
  #isSame(given: unknown, copy: Copy): boolean {
    this.visits++;
    if (typeof copy !== "object" || copy === null) return given === copy;
    if (typeof given !== "object" || given === null || copy.skipped !== undefined) return false;
    const { shape, keys, items } = copy;
    let i = 0;
    if (shape === "Object" && given.constructor === Object) {
      const maySkip = this.#maySkipIn(keys);
      for (const key in given) {
        const item = items[i];
        if (key !== keys[i++]) return false;
        const isSame =
          maySkip && this.skips(key, item) ? isSkipped(item) : this.#isSame(given[key as keyof object], item);
        if (!isSame) return false;
      }
    } else if (shape === "Array" && Array.isArray(given) && given.length === items.length) {
      for (; i < given.length; i++) if (!this.#isSame(given[i], items[i])) return false;
    } else if (shape === "Map" && given instanceof Map && given.size === items.length) {
      for (const [key, item] of given) if (key !== keys[i] || !this.#isSame(item, items[i++])) return false;
    } else if (shape === "Set" && given instanceof Set && given.size === items.length) {
      for (const item of given) if (!this.#isSame(item, items[i++])) return false;
    } else return false;
    return i === items.length;
  }

  /**
   * Copies each item of a list. Returns the list's previous copy `before` itself if no item has changed. `fields` has
   * the names of the items if they may be skipped.
   */
  #copyAll(given: ArrayLike<unknown>, before: Copies, depth: number, fields: Copies = NONE): Copies {
    this.visits += given.length;
    let copies: Copy[] | null = given.length === before.length ? null : [];
    for (let i = 0; i < given.length; i++) {
      const old = before[i];
      let copy = old;
      if (i < fields.length && this.skips(fields[i], old)) copy = old.skipped ? old : { ...old, skipped: old };
      else if (given[i] !== old) copy = this.copy(given[i], old, depth + 1);
      if (copies === null && !Object.is(copy, old)) copies = before.slice(0, i);
      copies?.push(copy);
    }
    return copies ?? before;
  }
}

function isContainer(copy: Copy): copy is Container {
  return typeof copy === "object" && copy !== null;
}

function isSkipped(copy: Copy): boolean {
  return isContainer(copy) && copy.skipped !== undefined;
}

/** Returns the number of values in a copy. */
export function sizeOf(copy: Copy): number {
  return isContainer(copy) ? copy.size : 1;
}

/** Returns the read-only value of a copy. */
export function valueIn(copy: Copy): unknown {
  return isContainer(copy) ? copy.value : copy;
}

type Table = ReadonlyMap<unknown, unknown>;

function shapeOf(value: object): Shape {
  if (Array.isArray(value)) return "Array";
  if (value.constructor === Object) return "Object";
  const tag = value instanceof Map ? "Map" : value instanceof Set ? "Set" : tagOf(value);
  if (tag === "Map" || tag === "Set" || tag === "Uint8Array") return tag;
  return Symbol.iterator in value ? "Array" : "Object";
}

function itemsOf(shape: Shape, value: object): ArrayLike<unknown> {
  if (shape === "Object") return Object.values(value);
  if (shape === "Map") return [...(value as Table).values()];
  return Array.isArray(value) || shape === "Uint8Array" ? (value as unknown[]) : [...(value as Iterable<unknown>)];
}

function refuse(loss: Loss): void {
  if (loss.kind !== "private fields") throw new NotData(`has ${describeLoss(loss)}`);
}

/**
 * Throws NotData for a value that cannot be copied, except for a function or a promise. Those are copied as null, so
 * that a state may contain a record with callbacks.
 */
function refuseOpaque(loss: Loss): void {
  if (loss.kind !== "code") refuse(loss);
}

const REFUSED = {
  value: (): never => {
    throw new TypeError("Cannot change a read only map or set");
  },
};

const BUILDERS: { readonly [shape in Shape]: (items: unknown[], keys: unknown[], original: object) => unknown } = {
  Object: (items, keys) => Object.freeze(Object.fromEntries(keys.map((key, i) => [key, items[i]]))),
  Array: (items) => Object.freeze(items),
  Map: (items, keys) =>
    Object.defineProperties(new Map(keys.map((key, i) => [key, items[i]])), {
      set: REFUSED,
      delete: REFUSED,
      clear: REFUSED,
    }),
  Set: (items) => Object.defineProperties(new Set(items), { add: REFUSED, delete: REFUSED, clear: REFUSED }),
  // Use the `slice` of Uint8Array, which copies the bytes. A Buffer's own `slice` would share the original's memory.
  Uint8Array: (_items, _keys, original) => Uint8Array.prototype.slice.call(original),
};

/** Extends a path such as `log[2]` by a field, an index, a key of a map or an element of a set. */
export function pathTo(path: string, key: unknown): string {
  if (typeof key !== "string" || !/^([A-Za-z_]\w*|\d+)$/.test(key)) return `${path}[${showCompactly(key)}]`;
  return /^\d/.test(key) ? `${path}[${key}]` : path === "" ? key : `${path}.${key}`;
}

/** The scalars and empty containers that differ between two copies, by their paths. */
export type Changes = { readonly changed: Map<string, PlainData>; readonly removed: string[] };

/** Adds the differences between two copies to `changes`. An element of a set appears as a path with the value true. */
export function addChanges(changes: Changes, path: string, before: Copy, after: Copy): void {
  if (Object.is(before, after)) return;
  const old = childrenOf(path, before);
  const children = childrenOf(path, after);
  const name = path === "" ? "value" : path;
  if (children.size === 0 && after !== undefined) changes.changed.set(name, scalarOf(after));
  else if (old.size === 0 && before !== undefined) changes.removed.push(name);
  for (const [at, child] of children) addChanges(changes, at, old.get(at), child);
  for (const [at, child] of old) if (!children.has(at)) addChanges(changes, at, child, undefined);
}

function childrenOf(path: string, copy: Copy): Map<string, Copy> {
  if (typeof copy !== "object" || copy === null || copy.shape === "Uint8Array") return new Map();
  const { shape, keys, items } = copy;
  if (shape === "Set") return new Map(items.map((item) => [pathTo(path, valueIn(item)), true]));
  return new Map(items.map((item, i) => [pathTo(path, shape === "Array" ? i : valueIn(keys[i])), item]));
}

function scalarOf(copy: Exclude<Copy, undefined>): PlainData {
  if (typeof copy === "bigint" || (typeof copy === "number" && !Number.isFinite(copy))) return `${copy}`;
  if (typeof copy !== "object" || copy === null) return copy;
  if (copy.shape === "Uint8Array") return showCompactly(copy.value);
  return copy.shape === "Array" || copy.shape === "Set" ? [] : {};
}
