/** `localStorage` and `sessionStorage`. Items are also properties, as in a browser. */
import type { Internal } from "../internals.ts";
import type { StoredMap } from "./stored-map.ts";

export function makeWebStorage(map: StoredMap): object {
  const { entries } = map;
  const methods: Internal = {
    get length() {
      return entries.size;
    },
    key: (index: number) => [...entries.keys()][index] ?? null,
    getItem: (key: unknown) => entries.get(`${key}`) ?? null,
    setItem: (key: unknown, value: unknown) => map.commit([[`${key}`, `${value}`]]),
    removeItem: (key: unknown) => map.commit(entries.has(`${key}`) ? [[`${key}`, null]] : []),
    clear: () => map.commit([...entries.keys()].map((key) => [key, null])),
  };
  const done = (_: unknown): boolean => true;
  return new Proxy(Object.create(methods), {
    get: (target, key) => (key in target ? target[key] : entries.get(key as string)),
    set: (_, key, value) => done(methods["setItem"](key, value)),
    deleteProperty: (_, key) => done(methods["removeItem"](key)),
    has: (target, key) => key in target || entries.has(key as string),
    ownKeys: () => [...entries.keys()],
    getOwnPropertyDescriptor: (_, key) =>
      entries.has(key as string)
        ? { value: entries.get(key as string), writable: true, enumerable: true, configurable: true }
        : undefined,
  });
}
