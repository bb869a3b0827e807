/** One numbered database: keys with values of a type, and when they expire. */
import { wrongType } from "./errors.ts";
import { SortedSet } from "./sorted-set.ts";
import { Stream } from "./stream.ts";

/** What each type of Redis is here. Texts hold a byte in each character. */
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

/** Who has to know of changes: clients that watch or wait for a key, and the append-only file. */
export type Listener = {
  /** Milliseconds since 1970, the same throughout a command. */
  nowMs(): number;
  onChange(database: Database, key: string): void;
  /** A key was given this time to live. */
  onTimeToLive(ms: number): void;
  /** After the value is gone. */
  onExpire(database: Database, key: string): void;
};

export class Database {
  readonly index: number;
  readonly #listener: Listener;
  #values: Map<string, Value> = new Map();
  /** Invariant: its keys have values. */
  #expiries: Map<string, number> = new Map();

  constructor(index: number, listener: Listener) {
    this.index = index;
    this.#listener = listener;
  }

  /** Keys whose time is over count until somebody asks for them, as in Redis. */
  get size(): number {
    return this.#values.size;
  }

  get volatileSize(): number {
    return this.#expiries.size;
  }

  /** Those that have not expired, oldest first. */
  keys(): string[] {
    return [...this.#values.keys()].filter((key) => !this.isExpired(key));
  }

  get(key: string): Value | undefined {
    if (this.isExpired(key)) this.#expire(key);
    return this.#values.get(key);
  }

  /** Throws WRONGTYPE where the key holds another type. */
  find<T extends Type>(type: T, key: string): Values[T] | undefined {
    const value = this.get(key);
    if (value !== undefined && typeOf(value) !== type) throw wrongType();
    return value as Values[T] | undefined;
  }

  /** Like `find`; a missing key reads as an empty container, which is not stored. */
  view<T extends Container>(type: T, key: string): Values[T] {
    return this.find(type, key) ?? (EMPTY[type]() as Values[T]);
  }

  /** Returns how many of the members were there. */
  deleteMembers(type: "hash" | "set" | "zset", key: string, members: readonly string[]): number {
    const container = this.view(type, key);
    const count = members.filter((member) => container.delete(member)).length;
    if (count > 0) this.changed(key);
    return count;
  }

  /** Keeps the result of a …STORE command, and returns its size. */
  store(key: string, result: Values["set" | "zset"]): number {
    if (result.size === 0) this.delete(key);
    else this.set(key, result);
    return result.size;
  }

  /** Like `find`; an empty container is put where there is none, for a command that fills it at once. */
  open<T extends Container>(type: T, key: string): Values[T] {
    const found = this.find(type, key);
    if (found !== undefined) return found as Values[T];
    const made = EMPTY[type]() as Values[T];
    this.#values.set(key, made);
    return made;
  }

  /** Gives the key a new value without an expiry. An empty container removes it. */
  set(key: string, value: Value): void {
    this.#values.set(key, value);
    this.#expiries.delete(key);
    this.changed(key);
  }

  /** Like `set`, and the key expires when it would have. */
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

  /** To be called after each change of a container; one that is empty is no value. */
  changed(key: string): void {
    const value = this.#values.get(key);
    if (value !== undefined && isEmpty(value)) this.#remove(key);
    this.#listener.onChange(this, key);
  }

  /** When the key expires, in milliseconds since 1970. */
  expiryOf(key: string): number | undefined {
    return this.#expiries.get(key);
  }

  /** Null: never. */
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

  /** Removes what nobody has asked for since it expired. */
  removeExpired(): void {
    for (const key of [...this.#expiries.keys()]) if (this.isExpired(key)) this.#expire(key);
  }

  clear(): void {
    const keys = this.keys();
    this.#values.clear();
    this.#expiries.clear();
    for (const key of keys) this.#listener.onChange(this, key);
  }

  /** The contents trade places; what clients watch stays where it is. */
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
