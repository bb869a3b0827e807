/** One numbered Redis database: its keys, their typed values, and their expiry times. */
import { wrongType } from "./errors.ts";
import { SortedSet } from "./sorted-set.ts";
import { Stream } from "./stream.ts";

/** The JavaScript representation of each Redis type. Strings hold one byte per character. */
export type Values = {
  readonly string: string;
  readonly hash: Map<string, string>;
  readonly list: string[];
  readonly set: Set<string>;
  readonly zset: SortedSet;
  readonly stream: Stream;
};
export type Type = keyof Values;
export type Value = Values[Type];
export type Container = Exclude<Type, "string">;

const EMPTY: { readonly [T in Container]: () => Values[T] } = {
  hash: () => new Map(),
  list: () => [],
  set: () => new Set(),
  zset: () => new SortedSet(),
  stream: () => new Stream(),
};

export function typeOf(value: Value): Type {
  if (typeof value === "string") return "string";
  if (Array.isArray(value)) return "list";
  if (value instanceof Map) return "hash";
  if (value instanceof Stream) return "stream";
  return value instanceof Set ? "set" : "zset";
}

function isEmpty(value: Value): boolean {
  if (typeof value === "string" || value instanceof Stream) return false;
  return Array.isArray(value) ? value.length === 0 : value.size === 0;
}

/** The callbacks through which a database reports changes, for WATCH, blocked clients and the append-only file. */
export type Listener = {
  /** Returns the current Unix time, which stays constant throughout a command. */
  nowMs(): number;
  onChange(database: Database, key: string): void;
  /** Called when a key's expiry is set, with the remaining time to live. */
  onTimeToLive(ms: number): void;
  /** Called after an expired key has been removed. */
  onExpire(database: Database, key: string): void;
};

export class Database {
  readonly index: number;
  readonly #listener: Listener;
  #values: Map<string, Value> = new Map();
  /** The expiry time of each key that has one. Invariant: each of these keys is also in `#values`. */
  #expiries: Map<string, number> = new Map();

  constructor(index: number, listener: Listener) {
    this.index = index;
    this.#listener = listener;
  }

  /** The number of keys. As in Redis, it includes expired keys that have not been removed yet. */
  get size(): number {
    return this.#values.size;
  }

  get volatileSize(): number {
    return this.#expiries.size;
  }

  /** Returns the keys that have not expired, in order of creation. */
  keys(): string[] {
    return [...this.#values.keys()].filter((key) => !this.isExpired(key));
  }

  get(key: string): Value | undefined {
    if (this.isExpired(key)) this.#expire(key);
    return this.#values.get(key);
  }

  /** Returns the key's value, or undefined if there is none. Throws WRONGTYPE if the key holds another type. */
  find<T extends Type>(type: T, key: string): Values[T] | undefined {
    const value = this.get(key);
    if (value !== undefined && typeOf(value) !== type) throw wrongType();
    return value as Values[T] | undefined;
  }

  /** Like `find`, but returns an empty container for a missing key, without storing it. */
  view<T extends Container>(type: T, key: string): Values[T] {
    return this.find(type, key) ?? (EMPTY[type]() as Values[T]);
  }

  /** Deletes members from a hash, set or sorted set. Returns how many of them existed. */
  deleteMembers(type: "hash" | "set" | "zset", key: string, members: readonly string[]): number {
    const container = this.view(type, key);
    const count = members.filter((member) => container.delete(member)).length;
    if (count > 0) this.changed(key);
    return count;
  }

  /**
   * Stores the result of a command such as SUNIONSTORE under `key`, and returns its size. An empty result deletes the
   * key.
   */
  store(key: string, result: Values["set" | "zset"]): number {
    if (result.size === 0) this.delete(key);
    else this.set(key, result);
    return result.size;
  }

  /** Like `find`, but stores an empty container under a missing key. The caller must fill it immediately. */
  open<T extends Container>(type: T, key: string): Values[T] {
    const found = this.find(type, key);
    if (found !== undefined) return found as Values[T];
    const made = EMPTY[type]() as Values[T];
    this.#values.set(key, made);
    return made;
  }

  /** Sets the key's value, and clears its expiry. Setting an empty container deletes the key. */
  set(key: string, value: Value): void {
    this.#values.set(key, value);
    this.#expiries.delete(key);
    this.changed(key);
  }

  /** Like `set`, but keeps the key's expiry. */
  replace(key: string, value: Value): void {
    this.#values.set(key, value);
    this.changed(key);
  }

  delete(key: string): boolean {
    if (this.get(key) === undefined) return false;
    this.#remove(key);
    this.#listener.onChange(this, key);
    return true;
  }

  /**
   * Must be called after each change to a container. It deletes the key if the container is now empty, and notifies the
   * listener.
   */
  changed(key: string): void {
    const value = this.#values.get(key);
    if (value !== undefined && isEmpty(value)) this.#remove(key);
    this.#listener.onChange(this, key);
  }

  /** Returns the Unix time in milliseconds at which the key expires, or undefined if it has no expiry. */
  expiryOf(key: string): number | undefined {
    return this.#expiries.get(key);
  }

  /** Sets the Unix time at which the key expires. Null removes the expiry. */
  expireAt(key: string, ms: number | null): void {
    if (ms === null) this.#expiries.delete(key);
    else {
      this.#expiries.set(key, ms);
      this.#listener.onTimeToLive(ms - this.#listener.nowMs());
    }
    this.#listener.onChange(this, key);
  }

  isExpired(key: string): boolean {
    const expiry = this.#expiries.get(key);
    return expiry !== undefined && this.#listener.nowMs() > expiry;
  }

  /** Removes all expired keys, including those that no command has accessed. */
  removeExpired(): void {
    for (const key of [...this.#expiries.keys()]) if (this.isExpired(key)) this.#expire(key);
  }

  clear(): void {
    const keys = this.keys();
    this.#values.clear();
    this.#expiries.clear();
    for (const key of keys) this.#listener.onChange(this, key);
  }

  /** Swaps the contents of two databases, as SWAPDB does. Clients' watches stay with the database numbers. */
  swapWith(other: Database): void {
    [this.#values, other.#values] = [other.#values, this.#values];
    [this.#expiries, other.#expiries] = [other.#expiries, this.#expiries];
    for (const key of [...this.keys(), ...other.keys()]) for (const database of [this, other]) database.changed(key);
  }

  #expire(key: string): void {
    this.#remove(key);
    this.#listener.onExpire(this, key);
  }

  #remove(key: string): void {
    this.#values.delete(key);
    this.#expiries.delete(key);
  }
}
