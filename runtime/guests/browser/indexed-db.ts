/**
 * IndexedDB on a guest's disk. fake-indexeddb runs the transactions in memory, and each one's changes are written as one
 * record before it completes. This uses internals of that package, so its version is pinned.
 */
import * as v8 from "node:v8";
import type { Boot } from "../boot.ts";
import { GuestError } from "../errors.ts";
import type { Internal } from "../internals.ts";
import { fakeIndexedDb } from "./fake-indexeddb.ts";
import { mapDeep } from "./map-deep.ts";
import type { Change, StoredMap } from "./stored-map.ts";

export const INDEXED_DB_NAMES: readonly string[] =
  `indexedDB IDBCursor IDBCursorWithValue IDBDatabase IDBFactory IDBIndex IDBKeyRange IDBObjectStore IDBOpenDBRequest
  IDBRecord IDBRequest IDBTransaction IDBVersionChangeEvent`.split(/\s+/);

/**
 * Returns a key of the stored map: [database] for a version, [database, store] for a schema, [database, store, id] for
 * a record.
 */
const placeOf = (...names: unknown[]): string => JSON.stringify(names);

export function makeIndexedDb(boot: Boot, map: StoredMap): Internal {
  const load = fakeIndexedDb(boot);
  const exports = load("index.js");
  const databases: Map<string, Internal> = exports["indexedDB"]._databases;
  restore(load, map, databases);
  const touched = followChanges(load("lib/ObjectStore.js")["prototype"], exports["IDBKeyRange"]);
  const removalOf = (name: string): Change[] =>
    [...map.entries.keys()].filter((place) => JSON.parse(place)[0] === name).map((place) => [place, null]);

  /**
   * Returns the changes to store for a finished transaction. A writing transaction has exclusive use of its object
   * stores.
   */
  const changesOf = ({ db, mode, _scope }: Internal): Change[] => {
    const { name, version, rawObjectStores } = db._rawDatabase;
    const isUpgrade = mode === "versionchange";
    const changes: Change[] = isUpgrade ? [...removalOf(name), [placeOf(name), encode(version)]] : [];
    for (const storeName of isUpgrade ? rawObjectStores.keys() : _scope) {
      const store = rawObjectStores.get(storeName);
      const keys = isUpgrade ? keysOf(store) : (touched.get(store) ?? []);
      touched.delete(store);
      if (isUpgrade || keys.length > 0) changes.push([placeOf(name, storeName), encode(schemaOf(store))]);
      for (const key of keys) {
        const record = store.records.get(key);
        changes.push([placeOf(name, storeName, idOf(key)), record === undefined ? null : encode(record)]);
      }
    }
    return changes;
  };

  const transactions = exports["IDBTransaction"].prototype;
  const step = transactions._start;
  transactions._start = function (this: Internal): void {
    const isLastStep = this["_requests"].every(({ request }: Internal) => request.readyState === "done");
    try {
      if (isLastStep && this["_state"] !== "finished" && this["mode"] !== "readonly")
        map.commit(changesOf(this), this["durability"] === "strict");
    } catch (error) {
      if (!(error instanceof DOMException)) throw error;
      this["_abort"](error.name);
    }
    step.call(this);
  };
  databases.delete = (name) => {
    map.commit(removalOf(name));
    return Map.prototype.delete.call(databases, name);
  };
  return exports;
}

/**
 * Tracks writes and deletes. Returns a live map of the changed keys of each store, including keys of aborted
 * transactions.
 */
function followChanges(stores: Internal, KeyRange: Internal): Map<Internal, unknown[]> {
  const touched = new Map<Internal, unknown[]>();
  const note = (store: Internal, keys: unknown[]): void => {
    if (!touched.has(store)) touched.set(store, []);
    for (const key of keys) touched.get(store)!.push(key);
  };
  const { storeRecord, deleteRecord, clear } = stores;
  Object.assign(stores, {
    storeRecord(this: Internal, ...args: unknown[]): unknown {
      const key = storeRecord.apply(this, args);
      note(this, [key]);
      return key;
    },
    deleteRecord(this: Internal, key: unknown, ...more: unknown[]): void {
      note(this, key instanceof (KeyRange as typeof Object) ? keysOf(this, key) : [key]);
      deleteRecord.call(this, key, ...more);
    },
    clear(this: Internal, ...args: unknown[]): void {
      note(this, keysOf(this));
      clear.apply(this, args);
    },
  });
  return touched;
}

function restore(load: (name: string) => Internal, map: StoredMap, databases: Map<string, Internal>): void {
  const create = (name: string, ...args: unknown[]): Internal =>
    Reflect.construct(load(`lib/${name}.js`) as never, args);
  // Restore in the map's order, in which each database precedes its object stores, and each store precedes its records.
  for (const [place, text] of map.entries) {
    const [name, storeName, id] = JSON.parse(place);
    const value = decode(text);
    const stores = databases.get(name)?.["rawObjectStores"];
    if (storeName === undefined) databases.set(name, create("Database", name, value));
    else if (id !== undefined) stores.get(storeName).storeRecord(value, false);
    else {
      const store = create("ObjectStore", databases.get(name), storeName, value["keyPath"], value["autoIncrement"]);
      if (store["keyGenerator"] !== null) store["keyGenerator"].num = value["lastKey"];
      for (const index of value["indexes"])
        store["rawIndexes"].set(index[0], Object.assign(create("Index", store, ...index), { initialized: true }));
      stores.set(storeName, store);
    }
  }
}

function schemaOf({ keyPath, autoIncrement, keyGenerator, rawIndexes }: Internal): object {
  const indexes = [...rawIndexes.values()].map((each) => [each.name, each.keyPath, each.multiEntry, each.unique]);
  return { keyPath, autoIncrement, lastKey: keyGenerator?.num, indexes };
}

function keysOf(store: Internal, range?: unknown): unknown[] {
  return [...store["records"].values(range)].map(({ key }) => key);
}

/** Converts an IndexedDB key to a JSON value, such that equal keys produce the same JSON. */
function idOf(key: unknown): unknown {
  if (Array.isArray(key)) return key.map(idOf);
  if (typeof key === "string") return key;
  if (typeof key === "number" || key instanceof Date) return { [typeof key]: `${Number(key)}` };
  return { bytes: Buffer.from(key as ArrayBuffer).toString("hex") };
}

function encode(value: unknown): string {
  mapDeep(value, (leaf) => {
    const type = /^\[object (Blob|File|CryptoKey)\]$/.exec(Object.prototype.toString.call(leaf))?.[1];
    if (type !== undefined) throw new GuestError(`A ${type} in IndexedDB`, "store its bytes in a Uint8Array.");
  });
  const serializer = new v8.Serializer();
  serializer.writeHeader();
  serializer.writeValue(value);
  return serializer.releaseBuffer().toString("base64");
}

function decode(text: string): Internal {
  const deserializer = new v8.Deserializer(Buffer.from(text, "base64"));
  deserializer.readHeader();
  return deserializer.readValue();
}
