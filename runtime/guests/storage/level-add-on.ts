/**
 * Emulates the native add-on of leveldown 5 and 6 and of classic-level 1 to 3, which use the same function names. Up to
 * classic-level 1 the functions take a callback, and later they return a promise.
 */
import * as path from "node:path";
import type { Boot } from "../boot.ts";
import { threadPoolOf } from "../files/thread-pool.ts";
import type { Internal } from "../internals.ts";
import { bytesOf, LevelCursor } from "./level-cursor.ts";
import { type Change, type Entry, LEVEL_FILE, LevelStore, valueAt } from "./level-store.ts";

type Database = { store: LevelStore; readonly pending: Set<Promise<unknown>>; sharedKey?: Buffer };
type Snapshot = { readonly entries: readonly Entry[] };
type Batch = { readonly db: Database; changes: Change[] };
type Iterator = { readonly db: Database; readonly cursor: LevelCursor; state?: Uint8Array; isAborted?: boolean };
type Lock = { readonly store: LevelStore; readonly opened: Promise<void>; readonly isShared: boolean; users: number };

/** Delay before an asynchronous read completes, which models the wait for a thread of the pool. */
const THREAD_US = 50;
const READ_AHEAD = 1_000;
/** Bits of the `flags` argument that classic-level 3 passes to its get functions. */
const VALUE_AS_BUFFER = 4;
const SHARED_KEY = 8;
/** The number by which classic-level 2 identifies the UTF-8 encoding. */
const UTF8 = 1;
const CODES = [
  ["IO error: lock ", "LEVEL_LOCKED"],
  ["IO error: ", "LEVEL_IO_ERROR"],
  ["Corruption: ", "LEVEL_CORRUPTION"],
  ["NotFound: ", "LEVEL_NOT_FOUND"],
] as const;

/**
 * Each boot's open LevelDB databases, keyed by directory. It is per boot because a program may load several copies of
 * the packages.
 */
const locksOfBoots = new WeakMap<Boot, Map<string, Lock>>();

function dataOf(bytes: string | undefined, isBuffer: boolean): Buffer | string | undefined {
  if (bytes === undefined) return undefined;
  // Allocate outside Buffer's shared pool, because programs use the whole underlying `buffer` of a result.
  const buffer = Buffer.alloc(bytes.length, bytes, "latin1");
  return isBuffer ? buffer : buffer.toString();
}

export function levelAddOn(boot: Boot, fs: Internal, cwd: () => string, isLeveldown: boolean): Internal {
  const locks = locksOfBoots.get(boot) ?? new Map<string, Lock>();
  locksOfBoots.set(boot, locks);
  const pool = threadPoolOf(boot);

  const errorOf = (error: NodeJS.ErrnoException): Error => {
    if (error.name === "AbortError") return error;
    const message = error.syscall === undefined ? error.message : `IO error: ${error.message}`;
    const code = isLeveldown ? undefined : CODES.find(([start]) => message.startsWith(start))?.[1];
    return Object.assign(new Error(message), code && { code });
  };
  /**
   * Reports the outcome of `work` in a separate event: to the callback `done` if it is a function, or else by a
   * returned promise.
   */
  const settle = (work: Promise<unknown[]>, done: unknown): unknown => {
    if (typeof done !== "function")
      return new Promise((resolve, reject) => {
        settle(work, (error: unknown, result: unknown) => (error ? reject(error) : resolve(result)));
      });
    return void work.then(
      (results) => boot.soon(() => done(null, ...results)),
      (error) => boot.soon(() => done(errorOf(error))),
    );
  };
  /** Runs `work` on the thread pool, and registers it as pending so that `db_close` waits for it. */
  const start = (db: Database, done: unknown, work: () => Promise<unknown[]>): unknown => {
    const running = pool(work);
    const ended: Promise<unknown> = running.catch(() => {}).then(() => db.pending.delete(ended));
    db.pending.add(ended);
    return settle(running, done);
  };
  const read = (db: Database, done: unknown, results: () => unknown[]): unknown =>
    start(db, done, () => new Promise<void>((resolve) => boot.soon(resolve, THREAD_US)).then(results));
  const write = (db: Database, changes: Change[], options: Internal | undefined, done: unknown): unknown =>
    start(db, done, () => db.store.write(changes, options?.["sync"] === true).then(nothing));
  /**
   * Reads `keys` from one consistent state. `given` is either the snapshot to read, or a callback or nothing for the
   * current state.
   */
  const lookUp = (
    db: Database,
    keys: unknown[],
    given: unknown,
    finish: (found: (string | undefined)[]) => unknown,
  ) => {
    const found = keys.map((key) => valueAt(viewOf(db, given), bytesOf(key)));
    return read(db, given, () => [finish(found)]);
  };
  const wantsBuffer = (options: Internal, part: "key" | "value", leveldownName: string): boolean =>
    isLeveldown ? options[leveldownName] !== false : options[`${part}Encoding`] !== "utf8";
  const next = (iterator: Iterator, count: number, done: unknown, shape: (pairs: unknown[][]) => unknown[]) =>
    read(iterator.db, done, () => {
      if (iterator.isAborted)
        throw Object.assign(new Error("Operation has been aborted"), { name: "AbortError", code: "LEVEL_ABORTED" });
      const { options } = iterator.cursor;
      const { entries, isEnded } = iterator.cursor.read(
        count,
        options[isLeveldown ? "highWaterMark" : "highWaterMarkBytes"],
      );
      if (isEnded && iterator.state !== undefined) iterator.state[0]! |= 1;
      const part = (bytes: string, name: "key" | "value"): unknown =>
        !isLeveldown && options[`${name}s`] === false
          ? undefined
          : dataOf(bytes, wantsBuffer(options, name, `${name}AsBuffer`));
      return [shape(entries.map(([key, value]) => [part(key, "key"), part(value, "value")])), isEnded];
    });

  const lock = async (location: string, isShared: boolean, open: (store: LevelStore) => Promise<void>) => {
    const folder = path.posix.resolve(cwd(), location);
    let held = locks.get(folder);
    if (held !== undefined && !(held.isShared && isShared))
      throw new Error(`IO error: lock ${location}/LOCK: already held by process`);
    if (held === undefined) {
      const store = new LevelStore(fs, folder);
      held = { store, opened: open(store), isShared, users: 0 };
      locks.set(folder, held);
    }
    held.users++;
    await held.opened.catch((error) => {
      locks.delete(folder);
      throw error;
    });
    return held.store;
  };
  const unlock = async (store: LevelStore | undefined): Promise<unknown[]> => {
    const held = store && locks.get(store.folder);
    if (held !== undefined && held.store === store && --held.users === 0)
      await store.close().finally(() => locks.delete(store.folder));
    return [];
  };
  const destroy = async ({ folder }: LevelStore): Promise<void> => {
    for (const name of [LEVEL_FILE, `${LEVEL_FILE}.tmp`]) await fs["promises"].rm(`${folder}/${name}`, { force: true });
    // As in LevelDB, leave unrelated files in place, and keep the directory if it is not empty.
    await fs["promises"].rmdir(folder).catch(() => {});
  };
  const closeIterator = (_: Iterator, done?: () => void): void => done && boot.soon(done);

  return {
    db_init: () => ({ pending: new Set() }),
    db_open: (db: Database, location: string, options: Internal, done: unknown) => {
      const opening = lock(location, options["multithreading"] === true, async (store) => {
        // Require the parent directory to exist, because LevelDB creates only the last component of the path.
        await fs["promises"].access(path.posix.dirname(store.folder));
        await store.open(options);
      });
      return settle(
        opening.then((store) => nothing(Object.assign(db, { store }))),
        done,
      );
    },
    db_close: (db: Database, done: unknown) =>
      settle(
        Promise.all(db.pending).then(() => unlock(db.store)),
        done,
      ),
    destroy_db: (location: string, done: unknown) => settle(lock(location, false, destroy).then(unlock), done),
    repair_db: (location: string, done: unknown) =>
      settle(lock(location, false, (store) => store.open({ createIfMissing: false }, true)).then(unlock), done),

    db_get: (db: Database, ...args: Internal[]) => {
      const [first, second, last] = args as [unknown, Internal, unknown];
      if (typeof first === "number")
        return lookUp(db, [second], last, ([value]) => dataOf(value, (first & VALUE_AS_BUFFER) !== 0));
      // classic-level 2 passes the value encoding as a number.
      if (typeof second === "number") return lookUp(db, [first], null, ([value]) => dataOf(value, second !== UTF8));
      return lookUp(db, [first], last, ([value]) => {
        if (value === undefined) throw new Error("NotFound: ");
        return dataOf(value, wantsBuffer(second, "value", "asBuffer"));
      });
    },
    db_set_shared_buffer: (db: Database, sharedKey: Buffer) => void Object.assign(db, { sharedKey }),
    db_get_sync: (db: Database, flags: number, key: unknown, snapshot?: Snapshot) => {
      const bytes = bytesOf(flags & SHARED_KEY ? db.sharedKey!.subarray(0, key as number) : key);
      return dataOf(valueAt(viewOf(db, snapshot), bytes), (flags & VALUE_AS_BUFFER) !== 0);
    },
    db_get_many: (db: Database, keys: unknown[], options: Internal, last: unknown) =>
      lookUp(db, keys, last, (found) => found.map((value) => dataOf(value, wantsBuffer(options, "value", "asBuffer")))),
    db_has: (db: Database, key: unknown, _fillCache: boolean, snapshot?: Snapshot) =>
      lookUp(db, [key], snapshot, ([value]) => value !== undefined),
    db_has_many: (db: Database, keys: unknown[], _fillCache: boolean, snapshot: unknown, bits: ArrayBuffer) =>
      lookUp(db, keys, snapshot, (found) => {
        const words = new Uint32Array(bits);
        for (const [i, value] of found.entries()) if (value !== undefined) words[i >>> 5]! |= 1 << (i & 31);
      }),
    snapshot_init: (db: Database): Snapshot => ({ entries: db.store.snapshot() }),
    snapshot_close: () => {},

    db_put: (db: Database, key: unknown, value: unknown, options: Internal, done: unknown) =>
      write(db, [[bytesOf(key), bytesOf(value)]], options, done),
    db_del: (db: Database, key: unknown, options: Internal, done: unknown) =>
      write(db, [[bytesOf(key), null]], options, done),
    db_clear: (db: Database, options: Internal, last: unknown) => {
      const cursor = new LevelCursor(viewOf(db, last), options, isLeveldown);
      const { entries } = cursor.read(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
      return write(
        db,
        entries.map(([key]) => [key, null]),
        undefined,
        last,
      );
    },
    batch_do: (db: Database, operations: Internal[], options: Internal, done: unknown) => {
      const changes = operations
        .filter((each) => each?.["type"] === "del" || (each?.["type"] === "put" && "value" in each))
        .map(({ type, key, value }): Change => [bytesOf(key), type === "put" ? bytesOf(value) : null]);
      return write(db, changes, options, done);
    },
    batch_init: (db: Database): Batch => ({ db, changes: [] }),
    batch_put: (batch: Batch, key: unknown, value: unknown) => void batch.changes.push([bytesOf(key), bytesOf(value)]),
    batch_del: (batch: Batch, key: unknown) => void batch.changes.push([bytesOf(key), null]),
    batch_clear: (batch: Batch) => void batch.changes.splice(0),
    batch_write: ({ db, changes }: Batch, options: Internal, done: unknown) => write(db, [...changes], options, done),

    iterator_init: (db: Database, ...args: Internal[]): Iterator => {
      const state = args[0] instanceof Uint8Array ? (args.shift() as Uint8Array) : undefined;
      const entries = args[1]?.["entries"] ?? db.store.snapshot();
      return { db, cursor: new LevelCursor(entries, args[0]!, isLeveldown), ...(state && { state }) };
    },
    iterator_seek: ({ cursor }: Iterator, target: unknown) => cursor.seek(bytesOf(target)),
    iterator_next: (iterator: Iterator, done: unknown) =>
      next(iterator, iterator.cursor.isFirst ? 1 : READ_AHEAD, done, (pairs) => pairs.flat().reverse()),
    iterator_nextv: (iterator: Iterator, count: number, done: unknown) =>
      next(iterator, Math.max(1, count >>> 0), done, (pairs) => pairs),
    iterator_abort: (iterator: Iterator) => void Object.assign(iterator, { isAborted: true }),
    iterator_end: closeIterator,
    iterator_close: closeIterator,

    db_approximate_size: (db: Database, gte: unknown, lt: unknown, done: unknown) => {
      const cursor = new LevelCursor(db.store.entries, { gte, lt }, false);
      const { entries } = cursor.read(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
      return read(db, done, () => [entries.reduce((sum, [key, value]) => sum + key.length + value.length, 0)]);
    },
    db_compact_range: (db: Database, _start: unknown, _end: unknown, done: unknown) =>
      start(db, done, () => db.store.compact().then(nothing)),
    // The emulation has no sorted table files, so every level has 0 files and all other properties are empty.
    db_get_property: (_: Database, name: string) => (name.startsWith("leveldb.num-files-at-level") ? "0" : ""),
  };
}

function viewOf(db: Database, snapshot: unknown): readonly Entry[] {
  return (snapshot as Snapshot | null | undefined)?.entries ?? db.store.entries;
}

function nothing(_?: unknown): unknown[] {
  return [];
}
