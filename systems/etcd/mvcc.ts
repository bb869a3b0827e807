/**
 * The multi-version key-value map. Every change creates a new revision, and a read can see the map as of any revision
 * that is not compacted.
 *
 * The engine stores each change as an event, keyed by its revision, and also stores the compacted revision. The
 * in-memory index is rebuilt from them on a restore.
 */
import { crc32 } from "../kit/checksum.ts";
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { arrayOfBytes, type Bytes } from "./bytes.ts";
import type { EngineWrite } from "../storage/engine.ts";
import { callEngine, type EagerEngine, pause, readView, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { EVENT_KEYS, EVENTS, eventKey, hashEntry, revisionOf } from "./event-keys.ts";
import { KeyIndex, type KeyRange, type KeyState } from "./key-index.ts";
import { NO_LEASE } from "./lessor.ts";
import { type Event, type KeyValue, make } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

/** The revision of an empty store, as in etcd. */
const REVISION_FIRST = 1;
const COMPACTED = "compacted";
/** Maximum number of events to read in one call to the engine. */
const PAGE_EVENTS = 1_000;
/** Limit on the total size of the events that are read from disk for a watcher in one call. */
const PAGE_BYTES = 4_194_304;
/** Number of keys that a compaction processes between two pauses. */
const SLICE_KEYS = 10_000;

export type RangeResult = {
  readonly kvs: readonly KeyValue[];
  /** The total number of keys in the range, regardless of the limit. */
  readonly count: number;
};

export type RangeOptions = {
  /** The revision to read at. 0 means the newest. */
  readonly revision?: number;
  /** Maximum number of records to read. 0 means all. */
  readonly limit?: number;
  readonly isCountOnly?: boolean;
};

export class Mvcc {
  readonly #index: KeyIndex = new KeyIndex();
  #revision = REVISION_FIRST;
  // The compacted revision, or -1 if there was no compaction. Invariant: #compacted <= #revision.
  #compacted = -1;

  readonly #pageEvents: number;
  readonly #sliceKeys: number;

  constructor(pageEntries?: number) {
    this.#pageEvents = pageEntries ?? PAGE_EVENTS;
    this.#sliceKeys = pageEntries ?? SLICE_KEYS;
  }

  get revision(): number {
    return this.#revision;
  }

  /** The oldest revision that can be read, or -1 if the store was never compacted. */
  get compacted(): number {
    return this.#compacted;
  }

  /** Reads the records in a key range. Throws EtcdError for a compacted or future revision. */
  *range(range: KeyRange, options: RangeOptions = {}): Work<RangeResult> {
    const { revision = 0 } = options;
    if (revision > this.#revision) throw new EtcdError("future-revision");
    const main = revision <= 0 ? this.#revision : revision;
    if (main < this.#compacted) throw new EtcdError("compacted");
    return yield* rangeOf(this.#index, range, main, options, recordOf);
  }

  /**
   * Returns the key's current revisions and version from the index, without reading the engine. Null if the key is
   * absent.
   */
  stateOf(key: Bytes): KeyState | null {
    return this.#index.at(key, this.#revision);
  }

  /** Starts a write transaction. No other operation may read or write the store until it is committed. */
  begin(): MvccWriter {
    return new MvccWriter(this.#index, this.#revision);
  }

  /**
   * Writes a transaction's changes to the engine and makes them visible. The writes in `also` go into the same batch.
   */
  *commit(writer: MvccWriter, also: readonly EngineWrite[] = []): Work<void> {
    const batch = [...writer.batch, ...also];
    if (batch.length > 0) yield* callEngine("write", batch);
    this.#revision = writer.revision;
  }

  /**
   * Discards the history that only reads before `revision` could see. Throws EtcdError for a future or already
   * compacted revision.
   */
  *compact(revision: number): Work<void> {
    if (revision <= this.#compacted) throw new EtcdError("compacted");
    if (revision > this.#revision) throw new EtcdError("future-revision");
    const removed = yield* this.#compactIndex(revision);
    yield* callEngine("write", [...removed, compactionMark(revision)]);
    this.#compacted = revision;
  }

  /**
   * Compacts the index in slices of keys, and deletes the discarded events from the engine. The deletions of the last
   * slice are returned instead, for the caller to write.
   */
  *#compactIndex(revision: number): Work<readonly EngineWrite[]> {
    for (let from = ""; ; ) {
      const keys = this.#index.keysFrom(from, this.#sliceKeys);
      const removed = this.#index
        .compact(revision, keys)
        .map((at) => ({ key: eventKey(at), value: null, bytes: at.bytes }));
      if (keys.length < this.#sliceKeys) return removed;
      yield* callEngine("write", removed);
      yield* pause();
      from = `${keys.at(-1)!}\0`;
    }
  }

  /**
   * Returns the events of the revisions `from` to `to` inclusive, in order. The result has only whole revisions, and at
   * most `eventsMax` events unless the first revision alone has more.
   */
  *events(from: number, to: number, eventsMax: number): Work<readonly Event[]> {
    const range = { from: eventKey({ main: from, sub: 0 }), to: eventKey({ main: to + 1, sub: 0 }) };
    const entries = yield* callEngine("range", { ...range, limit: eventsMax, bytesMax: PAGE_BYTES });
    const events = entries.map(({ value }) => decode("Event", value));
    const last = events.at(-1)?.kv?.mod_revision ?? 0;
    if (events.length < eventsMax) return events;
    // The limit may have cut off the last revision, so drop it.
    const whole = events.filter(({ kv }) => kv!.mod_revision < last); // every stored event has a `kv`
    return whole.length > 0 ? whole : yield* this.#eventsOf(last);
  }

  *#eventsOf(main: number): Work<readonly Event[]> {
    const range = { from: eventKey({ main, sub: 0 }), to: eventKey({ main: main + 1, sub: 0 }) };
    const entries = yield* callEngine("range", { ...range, limit: Number.MAX_SAFE_INTEGER });
    return entries.map(({ value }) => decode("Event", value));
  }

  /** Returns the CRC-32 of all uncompacted events up to a revision, where 0 means the newest. */
  *hash(revision: number): Work<number> {
    const to = this.#endOfHash(revision);
    let hash = crc32(arrayOfBytes(EVENTS));
    let from = EVENTS;
    for (;;) {
      const entries = yield* callEngine("range", { from, to, limit: PAGE_EVENTS });
      hash = entries.reduce(hashEntry, hash);
      if (entries.length < PAGE_EVENTS) return hash;
      from = `${entries.at(-1)!.key}\0`;
    }
  }

  /** Computes the same value as `hash`, but from a point-in-time view, so that other operations can run meanwhile. */
  hashOfView(revision: number, engine: EagerEngine): Promise<number> {
    const to = this.#endOfHash(revision);
    return readView(engine.view(), async (view) => {
      let hash = crc32(arrayOfBytes(EVENTS));
      for await (const page of view.pages())
        hash = page.filter(({ key }) => key >= EVENTS && key < to).reduce(hashEntry, hash);
      return hash;
    });
  }

  #endOfHash(revision: number): Bytes {
    if (revision > 0 && revision <= this.#compacted) throw new EtcdError("compacted");
    if (revision > this.#revision) throw new EtcdError("future-revision");
    return eventKey({ main: Math.max(0, (revision === 0 ? this.#revision : revision) + 1), sub: 0 });
  }

  /**
   * Rebuilds the index and the revisions from the engine. Calls `onPresent` for every existing key that has a lease,
   * with a record that may lack the value.
   */
  *restore(onPresent: (kv: KeyValue) => void): Work<void> {
    const mark = yield* callEngine("get", COMPACTED);
    this.#index.clear();
    this.#compacted = mark === null ? -1 : new ByteReader(mark).int("the compacted revision");
    // The newest revision may have been a deletion that a compaction has removed (etcd-io/etcd#17780).
    this.#revision = Math.max(REVISION_FIRST, this.#compacted);
    const present = new Map<Bytes, KeyValue>();
    let from = EVENTS;
    for (;;) {
      const entries = yield* callEngine("range", { from, to: EVENT_KEYS.to, limit: this.#pageEvents, isOutline: true });
      for (const { key, value, bytes = value.length } of entries) {
        const { type, kv } = decode("Event", value);
        if (kv === null) continue;
        const { main, sub } = revisionOf(key);
        this.#index.add(kv.key, { main, sub, created: kv.create_revision, version: kv.version, bytes });
        this.#revision = Math.max(this.#revision, main);
        if (type === "PUT" && kv.lease !== NO_LEASE) present.set(kv.key, kv);
        else present.delete(kv.key);
      }
      if (entries.length < this.#pageEvents) break;
      from = `${entries.at(-1)!.key}\0`;
    }
    for (const kv of present.values()) onPresent(kv);
  }
}

/** Collects the changes of one transaction. They all get the store's next revision. */
export class MvccWriter {
  readonly batch: EngineWrite[] = [];
  readonly #index: KeyIndex;
  readonly #before: number;
  readonly #changed: Map<Bytes, KeyValue> = new Map();

  constructor(index: KeyIndex, before: number) {
    this.#index = index;
    this.#before = before;
  }

  /** The revision that the store will have once the changes so far are committed. */
  get revision(): number {
    return this.batch.length === 0 ? this.#before : this.#before + 1;
  }

  /** Reads a key range, including the earlier changes of this transaction. */
  range(range: KeyRange, options: RangeOptions = {}): Work<RangeResult> {
    const { revision = 0 } = options;
    const main = revision <= 0 ? this.revision : revision;
    return rangeOf(this.#index, range, main, options, (key, state) => this.#recordOf(key, state));
  }

  // This is a method, not an inline generator, because each evaluation of a `function*` creates a new prototype, which
  // slows down every `yield*` that uses it.
  *#recordOf(key: Bytes, state: KeyState): Work<KeyValue> {
    const changed = this.#changed.get(key);
    return changed?.mod_revision === state.main ? changed : yield* recordOf(key, state);
  }

  put(key: Bytes, value: Bytes, lease: string): void {
    const main = this.#before + 1;
    const before = this.#index.at(key, main);
    const [created, version] = before === null ? [main, 1] : [before.created, before.version + 1];
    const kv: KeyValue = { key, value, lease, create_revision: created, mod_revision: main, version };
    this.#add({ type: "PUT", kv, prev_kv: null }, kv);
  }

  /** Deletes the keys in the range, and returns them in order. */
  delete(range: KeyRange): readonly Bytes[] {
    const keys = this.#index.range(range, this.#before + 1).map(([key]) => key);
    for (const key of keys) {
      const kv = make("KeyValue", { key, mod_revision: this.#before + 1 });
      this.#add(make("Event", { type: "DELETE", kv }), kv);
    }
    return keys;
  }

  #add(event: Event, kv: KeyValue): void {
    const value = encode("Event", event);
    const { create_revision: created, version } = kv;
    const state = { main: this.#before + 1, sub: this.batch.length, created, version, bytes: value.length };
    this.batch.push({ key: eventKey(state), value });
    this.#index.add(kv.key, state);
    this.#changed.set(kv.key, kv);
  }
}

function* rangeOf(
  index: KeyIndex,
  range: KeyRange,
  main: number,
  { limit = 0, isCountOnly = false }: RangeOptions,
  record: (key: Bytes, state: KeyState) => Work<KeyValue>,
): Work<RangeResult> {
  const found = index.range(range, main);
  const kvs: KeyValue[] = [];
  const wanted = isCountOnly ? 0 : limit > 0 ? limit : found.length;
  for (const [key, state] of found.slice(0, wanted)) kvs.push(yield* record(key, state));
  return { kvs, count: found.length };
}

function* recordOf(key: Bytes, state: KeyState): Work<KeyValue> {
  const bytes = yield* callEngine("get", eventKey(state));
  const kv = bytes === null ? null : decode("Event", bytes).kv;
  if (kv === null)
    throw new Error(`The index has revision ${state.main} of ${JSON.stringify(key)}, the engine has not.`);
  return kv;
}

/**
 * Returns the write that records the compacted revision. A store that is restored after it is at `revision` or later.
 * The write deletes no events: older ones stay until the next compaction.
 */
export function compactionMark(revision: number): EngineWrite {
  const mark = new ByteWriter();
  mark.int(revision);
  return { key: COMPACTED, value: mark.finish() };
}
