/**
 * The multi-version map: every change makes a new revision, and reads see the map as of any revision that is not
 * compacted.
 *
 * The engine holds each change as an event under its revision, in order, and the compacted revision. The index is made
 * of them at a restore.
 */
import { crc32 } from "../kit/checksum.ts";
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { arrayOfBytes, type Bytes } from "./bytes.ts";
import type { EngineWrite } from "../storage/engine.ts";
import { ask, type EagerEngine, pause, readView, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { EVENT_KEYS, EVENTS, eventKey, hashEntry, revisionOf } from "./event-keys.ts";
import { KeyIndex, type KeyRange, type KeyState } from "./key-index.ts";
import { NO_LEASE } from "./lessor.ts";
import { type Event, type KeyValue, make } from "./messages.ts";
import { decode, encode } from "./protobuf.ts";

/** Of an empty store, as in etcd. */
const REVISION_FIRST = 1;
const COMPACTED = "compacted";
/** Events that one question to the engine asks for. */
const PAGE_EVENTS = 1_000;
/** Of the events that a watcher gets from a disk at a time. */
const PAGE_BYTES = 4_194_304;
/** Keys that a compaction goes through without a pause. */
const SLICE_KEYS = 10_000;

export type RangeResult = {
  readonly kvs: readonly KeyValue[];
  /** Keys in the range, whatever the limit. */
  readonly count: number;
};

export type RangeOptions = {
  /** 0: the newest. */
  readonly revision?: number;
  /** Records to read; 0: all. */
  readonly limit?: number;
  readonly isCountOnly?: boolean;
};

export class Mvcc {
  readonly #index: KeyIndex = new KeyIndex();
  #revision = REVISION_FIRST;
  // Invariant: #compacted <= #revision. Below 0: never compacted.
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

  /** The oldest revision that can be read, or -1 when all can. */
  get compacted(): number {
    return this.#compacted;
  }

  /** Throws EtcdError for a revision that is compacted or not there yet. */
  *range(range: KeyRange, options: RangeOptions = {}): Work<RangeResult> {
    const { revision = 0 } = options;
    if (revision > this.#revision) throw new EtcdError("future-revision");
    const main = revision <= 0 ? this.#revision : revision;
    if (main < this.#compacted) throw new EtcdError("compacted");
    return yield* rangeOf(this.#index, range, main, options, recordOf);
  }

  /** What the index alone can say. */
  stateOf(key: Bytes): KeyState | null {
    return this.#index.at(key, this.#revision);
  }

  /** Nobody else may read or write until it has committed. */
  begin(): MvccWriter {
    return new MvccWriter(this.#index, this.#revision);
  }

  /** Makes the changes of a writer durable and visible. `also` is written with them. */
  *commit(writer: MvccWriter, also: readonly EngineWrite[] = []): Work<void> {
    const batch = [...writer.batch, ...also];
    if (batch.length > 0) yield* ask("write", batch);
    this.#revision = writer.revision;
  }

  /** Forgets what only reads before `revision` could see. Throws EtcdError when it is compacted or not there yet. */
  *compact(revision: number): Work<void> {
    if (revision <= this.#compacted) throw new EtcdError("compacted");
    if (revision > this.#revision) throw new EtcdError("future-revision");
    const removed = yield* this.#compactIndex(revision);
    yield* ask("write", [...removed, compactionMark(revision)]);
    this.#compacted = revision;
  }

  /** Removes the events of all slices of keys but the last, and returns the removals for that. */
  *#compactIndex(revision: number): Work<readonly EngineWrite[]> {
    for (let from = ""; ; ) {
      const keys = this.#index.keysFrom(from, this.#sliceKeys);
      const removed = this.#index
        .compact(revision, keys)
        .map((at) => ({ key: eventKey(at), value: null, bytes: at.bytes }));
      if (keys.length < this.#sliceKeys) return removed;
      yield* ask("write", removed);
      yield* pause();
      from = `${keys.at(-1)!}\0`;
    }
  }

  /**
   * All events of the revisions `from` to `to`, both included, in order; up to `eventsMax`, and whole revisions, at least
   * one.
   */
  *events(from: number, to: number, eventsMax: number): Work<readonly Event[]> {
    const range = { from: eventKey({ main: from, sub: 0 }), to: eventKey({ main: to + 1, sub: 0 }) };
    const entries = yield* ask("range", { ...range, limit: eventsMax, bytesMax: PAGE_BYTES });
    const events = entries.map(({ value }) => decode("Event", value));
    const last = events.at(-1)?.kv?.mod_revision ?? 0;
    if (events.length < eventsMax) return events;
    // The rest of the last revision may be beyond the limit.
    const whole = events.filter(({ kv }) => kv!.mod_revision < last); // events of the engine have one
    return whole.length > 0 ? whole : yield* this.#eventsOf(last);
  }

  *#eventsOf(main: number): Work<readonly Event[]> {
    const range = { from: eventKey({ main, sub: 0 }), to: eventKey({ main: main + 1, sub: 0 }) };
    const entries = yield* ask("range", { ...range, limit: Number.MAX_SAFE_INTEGER });
    return entries.map(({ value }) => decode("Event", value));
  }

  /** CRC-32 of all events up to a revision (0: the newest) that are not compacted. */
  *hash(revision: number): Work<number> {
    const to = this.#endOfHash(revision);
    let hash = crc32(arrayOfBytes(EVENTS));
    let from = EVENTS;
    for (;;) {
      const entries = yield* ask("range", { from, to, limit: PAGE_EVENTS });
      hash = entries.reduce(hashEntry, hash);
      if (entries.length < PAGE_EVENTS) return hash;
      from = `${entries.at(-1)!.key}\0`;
    }
  }

  /** The same hash, read from a view of the present state. */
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

  /** Takes the state from the engine. `onPresent` hears of every key that is there with a lease, maybe without its value. */
  *restore(onPresent: (kv: KeyValue) => void): Work<void> {
    const mark = yield* ask("get", COMPACTED);
    this.#index.clear();
    this.#compacted = mark === null ? -1 : new ByteReader(mark).int("the compacted revision");
    // The newest revision may have been a deletion that a compaction has removed (etcd-io/etcd#17780).
    this.#revision = Math.max(REVISION_FIRST, this.#compacted);
    const present = new Map<Bytes, KeyValue>();
    let from = EVENTS;
    for (;;) {
      const entries = yield* ask("range", { from, to: EVENT_KEYS.to, limit: this.#pageEvents, isOutline: true });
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

/** The changes of one transaction: all get the revision after that of the store. */
export class MvccWriter {
  readonly batch: EngineWrite[] = [];
  readonly #index: KeyIndex;
  readonly #before: number;
  readonly #changed: Map<Bytes, KeyValue> = new Map();

  constructor(index: KeyIndex, before: number) {
    this.#index = index;
    this.#before = before;
  }

  /** That of the store once the changes so far are committed. */
  get revision(): number {
    return this.batch.length === 0 ? this.#before : this.#before + 1;
  }

  /** Sees what was changed before in the same transaction. */
  range(range: KeyRange, options: RangeOptions = {}): Work<RangeResult> {
    const { revision = 0 } = options;
    const main = revision <= 0 ? this.revision : revision;
    return rangeOf(this.#index, range, main, options, (key, state) => this.#recordOf(key, state));
  }

  // A method: each evaluation of a `function*` makes a prototype of its own, which slows down every `yield*` that meets it.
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

  /** How many keys it has deleted, in their order. */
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
  const bytes = yield* ask("get", eventKey(state));
  const kv = bytes === null ? null : decode("Event", bytes).kv;
  if (kv === null)
    throw new Error(`The index has revision ${state.main} of ${JSON.stringify(key)}, the engine has not.`);
  return kv;
}

/** A store that is restored after this write is at `revision` or later. Older events stay until the next compaction. */
export function compactionMark(revision: number): EngineWrite {
  const mark = new ByteWriter();
  mark.int(revision);
  return { key: COMPACTED, value: mark.finish() };
}
