/** `localStorage` and `sessionStorage`. Items are also properties, as in a browser. */
import type { StoredMap } from "./stored-map.ts";

const maps = new WeakMap<object, StoredMap>();

/** Returns a new Storage class. Each boot needs its own, because programs replace its methods. */
export function makeStorageClass(): { readonly prototype: object } {
  const mapOf = (storage: object): StoredMap => {
    if (!maps.has(storage)) throw new TypeError("Illegal invocation");
    return maps.get(storage)!;
  };
  return class Storage {
    constructor() {
      throw new TypeError("Illegal constructor");
    }
    get length(): number {
      return mapOf(this).entries.size;
    }
    key(index: number): unknown {
      return [...mapOf(this).entries.keys()][index] ?? null;
    }
    getItem(key: unknown): unknown {
      return mapOf(this).entries.get(`${key}`) ?? null;
    }
    setItem(key: unknown, value: unknown): void {
      mapOf(this).commit([[`${key}`, `${value}`]]);
    }
    removeItem(key: unknown): void {
      remove(mapOf(this), `${key}`);
    }
    clear(): void {
      mapOf(this).commit([...mapOf(this).entries.keys()].map((key) => [key, null]));
    }
  };
}

function remove(map: StoredMap, key: string): void {
  map.commit(map.entries.has(key) ? [[key, null]] : []);
}

export function makeWebStorage(map: StoredMap, { prototype }: { readonly prototype: object }): object {
  const { entries } = map;
  const done = (_: unknown): boolean => true;
  const storage: object = new Proxy(Object.create(prototype), {
    get: (target, key) => (key in target ? Reflect.get(target, key, storage) : entries.get(key as string)),
    set: (_, key, value) => done(map.commit([[`${key as string}`, `${value}`]])),
    deleteProperty: (_, key) => done(remove(map, key as string)),
    has: (target, key) => key in target || entries.has(key as string),
    ownKeys: () => [...entries.keys()],
    getOwnPropertyDescriptor: (_, key) =>
      entries.has(key as string)
        ? { value: entries.get(key as string), writable: true, enumerable: true, configurable: true }
        : undefined,
  });
  maps.set(storage, map);
  return storage;
}
