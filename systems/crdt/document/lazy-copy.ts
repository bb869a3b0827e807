/** A copy of a large collection's table of keys for a document's draft (unshare.ts), which costs nothing up front. */
import type { Knob } from "../../kit/knob.ts";

/** A table of up to this many keys is copied at once. */
export const EAGER_MAX: Knob = { value: 64 };

/** Returns a copy of `original`. Afterwards, `original` may set or delete a key only once the copy has done either. */
export function lazyCopyOf<K, V extends object>(original: Map<K, V>): Map<K, V> {
  return original.size <= EAGER_MAX.value ? new Map(original) : new LazyCopy(original);
}

/** Holds only the entries that were set, and reads the others from the original. An iteration completes the copy. */
class LazyCopy<K, V extends object> extends Map<K, V> {
  /** Null once the copy is complete. */
  #original: Map<K, V> | null;
  readonly #deleted: Set<K> = new Set();
  #size: number;

  constructor(original: Map<K, V>) {
    super();
    this.#original = original;
    this.#size = original.size;
  }

  override get size(): number {
    return this.#original === null ? super.size : this.#size;
  }

  override get(key: K): V | undefined {
    return super.get(key) ?? (this.#deleted.has(key) ? undefined : this.#original?.get(key));
  }

  override has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  override set(key: K, value: V): this {
    if (!this.has(key)) this.#size += 1;
    return super.set(key, value);
  }

  override delete(key: K): boolean {
    if (!this.has(key)) return false;
    if (this.#original !== null && this.#deleted.add(key).size > this.#size) this.#complete();
    super.delete(key);
    this.#size -= 1;
    return true;
  }

  static {
    for (const name of ["keys", "values", "entries", "forEach", "clear", Symbol.iterator] as const)
      LazyCopy.prototype[name] = function (this: LazyCopy<unknown, object>, ...all: unknown[]) {
        this.#complete();
        return Reflect.apply(Map.prototype[name], this, all);
      };
  }

  #complete(): void {
    for (const [key, value] of this.#original ?? [])
      if (!super.has(key) && !this.#deleted.has(key)) super.set(key, value);
    this.#original = null;
    this.#deleted.clear();
  }
}
