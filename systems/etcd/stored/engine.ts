/**
 * The engine of a store on disk: a database, and in memory the changes since its last commit. It answers at once unless it
 * has to read the disk.
 *
 * It relies on how the store uses keys. Events are added in the order of their keys and never changed, and a removal says
 * their length. All other entries (leases, members, alarms) are few, and are kept in memory too.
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
  /** Events that were added before these changes. */
  readonly removed: Set<Bytes> = new Set();
  readonly others: Map<Bytes, Uint8Array | null> = new Map();
  /** Of the removed events. */
  freedBytes = 0;
}

/** The events of a span at one moment: those in the database that are not removed, then `added`. */
type Events = { readonly stored: Span; readonly removed: readonly ReadonlySet<Bytes>[]; readonly added: EngineEntry[] };

export type EngineInit = {
  readonly timers: Timers;
  /** Deals with an error of the database. */
  readonly fail: (error: unknown) => Promise<never>;
  /** Keeps a database open until the result is called. */
  readonly retain: (database: Database) => () => void;
};

export class StoredEngine implements EagerEngine {
  readonly #init: EngineInit;
  /** Null until `load`. */
  #database: Database | null = null;
  #others = new MemoryEngine();
  #changes = new Changes();
  /** On their way into the database, which may have any part of them. */
  #saving: Changes | null = null;
  #size = 0;

  constructor(init: EngineInit) {
    this.#init = init;
  }

  /** What the next `save` frees on the disk. */
  get freedBytes(): number {
    return this.#changes.freedBytes;
  }

  /** The entries that are not events. */
  get others(): MemoryEngine {
    return this.#others;
  }

  /** Replaces everything by the state of a database. Nothing else may be called meanwhile, except `others`. */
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
    // Only a read-only database still has a journal.
    for await (const part of database.journal()) this.write(part);
    this.#saving = database.head.journal > 0 ? this.#changes : null;
    this.#changes = new Changes();
    this.#size = database.head.size;
  }

  /** Commits the changes so far. */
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

  /** The index never asks for a removed event. */
  get(key: Bytes): Uint8Array | null | Promise<Uint8Array | null> {
    if (!isEventKey(key)) return this.#others.get(key);
    const recent = this.#changes.events.get(key) ?? this.#saving?.events.get(key) ?? null;
    if (recent !== null || this.#database === null) return recent;
    const { lsm } = this.#database;
    const cached = lsm.getCached(arrayOfBytes(key));
    return cached === null ? this.#later(async () => (await lsm.get(arrayOfBytes(key))) ?? null) : (cached ?? null);
  }

  /** A range has only events, or none. */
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

  /** Rewrites the database, which frees the space of removed events. */
  async defragment(): Promise<void> {
    const database = this.#database!; // requests come after a load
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

  /** Of the last commit. None may be in progress. */
  storedView(): EngineView {
    return this.#viewOf((database, snapshot) => database.pages(ALL, snapshot));
  }

  #viewOf(read: (database: Database, snapshot: Snapshot) => AsyncIterable<readonly EngineEntry[]>): EngineView {
    const { retain, fail } = this.#init;
    const database = this.#database!; // requests come after a load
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

  /** `added` has at least `limit` entries if there are as many. */
  #eventsOf(range: EngineRange): Events {
    const { events, removed } = this.#changes;
    const saving = this.#saving;
    const early = saving?.events.range({ ...range, limit: range.limit + removed.size }) ?? [];
    const all = [...early.filter(({ key }) => !removed.has(key)), ...events.range(range)];
    const added = range.isOutline === true ? all.map(({ key, value }) => entryOfOutline(key, outlineOf(value))) : all;
    const stored = { ...range, to: early[0]?.key ?? range.to };
    return { stored, removed: saving === null ? [removed] : [removed, saving.removed], added };
  }

  /** In an event of its own, because the question may come from a synchronous handler. */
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
