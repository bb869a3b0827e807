/** An abstract-level database over a store. */
import { readdirSync } from "node:fs";
import type { AbstractDatabaseOptions, AbstractOpenOptions } from "abstract-level";
import {
  type Cursor,
  type Data,
  type KeyRange,
  StorageError,
  type StorageErrorCode,
  type Store,
  type WriteOptions,
} from "../store.ts";
import { type Encoded, encodedAs, type IteratorOptions, StoreIterator } from "./iterator.ts";
import { AbstractLevel, AbstractSnapshot } from "./library.ts";

/** A consistent view of a store, or its latest state. */
export type View = {
  get(key: Data): Promise<Uint8Array | undefined>;
  iterator(range: KeyRange): Cursor;
  release(): void;
};

export type LevelEngine<S extends Store> = {
  open(location: string): Promise<S>;
  /** Takes a snapshot of the store. Null for an engine without snapshots. */
  readonly snapshot: ((store: S) => View) | null;
};

type ReadOptions = { readonly valueEncoding: string; readonly snapshot?: StoreSnapshot };
type RangeOptions = IteratorOptions & ReadOptions & { readonly limit: number };
type Operation = { readonly type: "put" | "del"; readonly key: Encoded; readonly value?: Encoded };

const CLEARED_AT_ONCE = 1_000;

const LEVEL_CODES: { readonly [code in StorageErrorCode]?: string } = {
  CORRUPTION: "LEVEL_CORRUPTION",
  IO_ERROR: "LEVEL_IO_ERROR",
  LOCKED: "LEVEL_LOCKED",
};

/** Rethrows an error, converting a StorageError's code to the LEVEL_* code that users of abstract-level test for. */
function translate(error: unknown): never {
  const code = error instanceof StorageError ? LEVEL_CODES[error.code] : undefined;
  throw code === undefined ? error : Object.assign(new Error((error as Error).message, { cause: error }), { code });
}

function exists(location: string): boolean {
  try {
    return readdirSync(location).length > 0;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

class StoreSnapshot extends AbstractSnapshot {
  readonly view: View;

  constructor(options: object, view: View) {
    super(options);
    this.view = view;
  }

  async _close(): Promise<void> {
    this.view.release();
  }
}

export class StoreLevel<S extends Store, K, V> extends AbstractLevel<string | Buffer | Uint8Array, K, V> {
  readonly location: string;
  readonly #engine: LevelEngine<S>;
  #store: S | null = null;

  constructor(location: string, engine: LevelEngine<S>, options: AbstractDatabaseOptions<K, V> & AbstractOpenOptions) {
    if (typeof location !== "string" || location === "")
      throw new TypeError("The first argument 'location' must be a non-empty string");
    const hasSnapshots = engine.snapshot !== null;
    const manifest = {
      encodings: { utf8: true, buffer: true, view: true },
      implicitSnapshots: hasSnapshots,
      explicitSnapshots: hasSnapshots,
      ...{ has: true, seek: true, permanence: true, createIfMissing: true, errorIfExists: true, getSync: false },
    };
    super(manifest, options);
    this.location = location;
    this.#engine = engine;
  }

  async _open({ createIfMissing, errorIfExists }: AbstractOpenOptions): Promise<void> {
    const isPresent = exists(this.location);
    if (!isPresent && createIfMissing === false)
      throw new Error(`${this.location} does not exist, and createIfMissing is false`);
    if (isPresent && errorIfExists === true) throw new Error(`${this.location} exists, and errorIfExists is true`);
    this.#store = await this.#engine.open(this.location).catch(translate);
  }

  async _close(): Promise<void> {
    await this.#store!.close().catch(translate);
  }

  async _get(key: Encoded, options: ReadOptions): Promise<Encoded | undefined> {
    const value = await (options.snapshot?.view ?? this.#store!).get(key).catch(translate);
    return value === undefined ? undefined : encodedAs(options.valueEncoding, value);
  }

  async _getMany(keys: readonly Encoded[], options: ReadOptions): Promise<(Encoded | undefined)[]> {
    return (await this.#read(keys, options)).map((value) =>
      value === undefined ? undefined : encodedAs(options.valueEncoding, value),
    );
  }

  async _has(key: Encoded, options: ReadOptions): Promise<boolean> {
    return (await this._hasMany([key], options))[0]!;
  }

  async _hasMany(keys: readonly Encoded[], options: ReadOptions): Promise<boolean[]> {
    return (await this.#read(keys, options)).map((value) => value !== undefined);
  }

  _put(key: Encoded, value: Encoded, options: WriteOptions): Promise<void> {
    return this._batch([{ type: "put", key, value }], options);
  }

  _del(key: Encoded, options: WriteOptions): Promise<void> {
    return this._batch([{ type: "del", key }], options);
  }

  _batch(operations: readonly Operation[], { sync = false }: WriteOptions): Promise<void> {
    const writes = operations.map(({ type, key, value }) => ({ key, value: type === "put" ? value! : null }));
    return this.#store!.write(writes, { sync }).catch(translate);
  }

  _iterator(options: RangeOptions): object {
    // With a snapshot, open the cursor lazily: if the snapshot is closed, the first read must fail, not this call.
    let opened = options.snapshot === undefined ? this.#cursor(options) : undefined;
    const cursor = (): Cursor => (opened ??= this.#cursor(options));
    return new StoreIterator(this, options, {
      nextMany: (count) => cursor().nextMany(count).catch(translate),
      seek: (key) => cursor().seek(key),
      close: () => opened?.close(),
    });
  }

  async _clear(options: RangeOptions): Promise<void> {
    const cursor = this.#cursor(options);
    try {
      for (let left = options.limit < 0 ? Number.POSITIVE_INFINITY : options.limit; left > 0; ) {
        const entries = await cursor.nextMany(Math.min(left, CLEARED_AT_ONCE));
        if (entries.length === 0) return;
        await this.#store!.write(entries.map(([key]) => ({ key, value: null })));
        left -= entries.length;
      }
    } catch (error) {
      translate(error);
    } finally {
      cursor.close();
    }
  }

  _snapshot(options: object): object {
    const { snapshot } = this.#engine;
    if (snapshot === null)
      throw Object.assign(new Error("This engine has no snapshots"), { code: "LEVEL_NOT_SUPPORTED" });
    return new StoreSnapshot(options, snapshot(this.#store!));
  }

  #cursor({ gt, gte, lt, lte, reverse, snapshot }: RangeOptions): Cursor {
    return (snapshot?.view ?? this.#store!).iterator({ gt, gte, lt, lte, reverse });
  }

  /** Reads several keys, all from one snapshot if the engine supports snapshots. */
  async #read(keys: readonly Encoded[], { snapshot }: ReadOptions): Promise<(Uint8Array | undefined)[]> {
    const own = snapshot === undefined ? this.#engine.snapshot?.(this.#store!) : undefined;
    const view = snapshot?.view ?? own ?? this.#store!;
    try {
      return await Promise.all(keys.map((key) => view.get(key))).catch(translate);
    } finally {
      own?.release();
    }
  }
}
