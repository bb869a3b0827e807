/**
 * The engine of an on-disk store: a database, plus the changes since its last commit in memory. Calls return
 * synchronously unless they have to read the disk.
 *
 * It relies on how the store uses keys. Events are added in key order and never modified, and a deletion states the
 * event's size. All other entries (leases, members, alarms) are few, and are also kept in memory.
 */
import type { Timers } from "../../../sim/host.ts";
import type { EngineEntry, EngineRange, EngineWrite } from "../../storage/engine.ts";
import type { Snapshot } from "../../lsm/types.ts";
import { arrayOfBytes, type Bytes } from "../bytes.ts";
import type { EagerEngine, EngineView } from "../engine.ts";
import { MemoryEngine } from "../memory-engine.ts";
import { EVENT_KEYS, isEventKey, isSameRevision } from "../event-keys.ts";
import type { Database, Span } from "./database.ts";
import { entryOfOutline, outlineOf } from "./outline.ts";

const ALL = { from: "", to: "\xff", limit: Number.POSITIVE_INFINITY };

class Changes {
  readonly events: MemoryEngine = new MemoryEngine();
  /** The keys of deleted events that were written before this set of changes. */
  readonly removed: Set<Bytes> = new Set();
  readonly others: Map<Bytes, Uint8Array | null> = new Map();
  /** The total size of the events in `removed`. */
  freedBytes = 0;
}

/** The events of a key range at one moment: those stored in the database, except `removed`, followed by `added`. */
type Events = { readonly stored: Span; readonly removed: readonly ReadonlySet<Bytes>[]; readonly added: EngineEntry[] };

export type EngineInit = {
  readonly timers: Timers;
  /** Called when the database fails. It never returns normally. */
  readonly fail: (error: unknown) => Promise<never>;
  /** Keeps a database open until the returned function is called. */
  readonly retain: (database: Database) => () => void;
};

export class StoredEngine implements EagerEngine {
  readonly #init: EngineInit;
  /** The current database. Null until `load` is called. */
  #database: Database | null = null;
  #others = new MemoryEngine();
  #changes = new Changes();
  /** The changes that are being committed, or null. The database may already contain any subset of them. */
  #saving: Changes | null = null;
  #size = 0;

  constructor(init: EngineInit) {
    this.#init = init;
  }

  /** The number of bytes of deleted events that the next `save` removes from the database. */
  get freedBytes(): number {
    return this.#changes.freedBytes;
  }

  /** The entries other than events, such as leases, members and alarms. */
  get others(): MemoryEngine {
    return this.#others;
  }

  /** Replaces the engine's state with that of a database. Until it resolves, only `others` may be used. */
  async load(database: Database): Promise<void> {
    const others = new MemoryEngine();
    for (const span of [
      { ...ALL, to: EVENT_KEYS.from },
      { ...ALL, from: EVENT_KEYS.to },
    ])
      for await (const page of database.pages(span)) others.write(page);
    this.#database = database;
    this.#others = others;
    this.#changes = new Changes();
    // Apply any remaining journal in memory. Only a database that was opened read-only still has one.
    for await (const part of database.journal()) this.write(part);
    this.#saving = database.head.journal > 0 ? this.#changes : null;
    this.#changes = new Changes();
    this.#size = database.head.size;
  }

  /** Durably commits the changes so far to the database, together with Raft's log position. */
  async save(position: Uint8Array): Promise<void> {
    const database = this.#database!; // Raft saves only after a load
    const { events, removed, others } = this.#changes;
    this.#saving = this.#changes;
    this.#changes = new Changes();
    const writes: EngineWrite[] = [...events.range(ALL)];
    const lastEvent = writes.at(-1)?.key ?? database.head.lastEvent;
    for (const key of removed) writes.push({ key, value: null });
    for (const [key, value] of others) writes.push({ key, value });
    await database.commit(writes, { position, size: this.#size, lastEvent, journal: 0 }).catch(this.#init.fail);
    this.#saving = null;
  }

  size(): number {
    return this.#size;
  }

  write(batch: readonly EngineWrite[]): void {
    const changes = this.#changes;
    for (const write of batch) {
      const { key, value, bytes = 0 } = write;
      const target = isEventKey(key) ? changes.events : this.#others;
      if (target === this.#others) changes.others.set(key, value);
      else if (value === null && target.get(key) === null) {
        changes.removed.add(key);
        changes.freedBytes += key.length + bytes;
        this.#size -= key.length + bytes;
        continue;
      }
      this.#size -= target.size();
      target.write([write]);
      this.#size += target.size();
    }
  }

  /** Reads one entry. It does not check for deleted events, because the index never requests one. */
  get(key: Bytes): Uint8Array | null | Promise<Uint8Array | null> {
    if (!isEventKey(key)) return this.#others.get(key);
    const recent = this.#changes.events.get(key) ?? this.#saving?.events.get(key) ?? null;
    if (recent !== null || this.#database === null) return recent;
    const { lsm } = this.#database;
    const cached = lsm.getCached(arrayOfBytes(key));
    return cached === null ? this.#later(async () => (await lsm.get(arrayOfBytes(key))) ?? null) : (cached ?? null);
  }

  /** Reads a range of entries. The range must contain either only events or no events. */
  range(range: EngineRange): readonly EngineEntry[] | Promise<readonly EngineEntry[]> {
    if (!isEventKey(range.from)) return this.#others.range(range);
    if (range.from > (this.#database?.head.lastEvent ?? "")) return this.#eventsOf(range).added.slice(0, range.limit);
    return this.#later(async () => {
      const found: EngineEntry[] = [];
      let leftBytes = range.bytesMax ?? Number.POSITIVE_INFINITY;
      for await (const page of pagesOf(this.#database!, this.#eventsOf(range))) {
        for (const entry of page) {
          if (leftBytes < 0 && !isSameRevision(entry.key, found.at(-1)!.key)) return found;
          if (found.push(entry) === range.limit) return found;
          leftBytes -= entry.value.length;
        }
      }
      return found;
    });
  }

  pause(): Promise<void> {
    return this.#init.timers.sleep(0);
  }

  /** Compacts the LSM tree, which frees the space of deleted events. */
  async defragment(): Promise<void> {
    const database = this.#database!; // requests arrive only after `load`
    const release = this.#init.retain(database);
    await this.#later(() => database.lsm.compact());
    release();
  }

  view(): EngineView {
    const { stored, removed, added } = this.#eventsOf({ ...ALL, ...EVENT_KEYS });
    const events = { stored, removed: removed.map((keys) => new Set(keys)), added };
    const before = this.#others.range({ ...ALL, to: EVENT_KEYS.from });
    const after = this.#others.range({ ...ALL, from: EVENT_KEYS.to });
    return this.#viewOf(async function* (database, snapshot) {
      yield before;
      yield* pagesOf(database, events, snapshot);
      yield after;
    });
  }

  /** Returns a view of the state at the last commit. Must not be called while a commit is in progress. */
  storedView(): EngineView {
    return this.#viewOf((database, snapshot) => database.pages(ALL, snapshot));
  }

  #viewOf(read: (database: Database, snapshot: Snapshot) => AsyncIterable<readonly EngineEntry[]>): EngineView {
    const { retain, fail } = this.#init;
    const database = this.#database!; // requests arrive only after `load`
    const snapshot = database.lsm.snapshot();
    const release = retain(database);
    return {
      async *pages() {
        try {
          yield* read(database, snapshot);
        } catch (error) {
          await fail(error);
        }
      },
      close: () => {
        snapshot.release();
        release();
      },
    };
  }

  /**
   * Splits the events of a range into those to read from the database and those in memory. `added` has at least `limit`
   * events, if that many exist.
   */
  #eventsOf(range: EngineRange): Events {
    const { events, removed } = this.#changes;
    const saving = this.#saving;
    const early = saving?.events.range({ ...range, limit: range.limit + removed.size }) ?? [];
    const all = [...early.filter(({ key }) => !removed.has(key)), ...events.range(range)];
    const added = range.isOutline === true ? all.map(({ key, value }) => entryOfOutline(key, outlineOf(value))) : all;
    const stored = { ...range, to: early[0]?.key ?? range.to };
    return { stored, removed: saving === null ? [removed] : [removed, saving.removed], added };
  }

  /** Runs a disk read in a separate event, because the engine may be called from a synchronous handler. */
  #later<T>(read: () => Promise<T>): Promise<T> {
    return this.pause().then(read).catch(this.#init.fail);
  }
}

async function* pagesOf(
  database: Database,
  { stored, removed, added }: Events,
  snapshot?: Snapshot,
): AsyncGenerator<readonly EngineEntry[]> {
  for await (const page of database.pages(stored, snapshot))
    yield page.filter(({ key }) => !removed.some((keys) => keys.has(key)));
  yield added;
}
