/**
 * A CRDT document: a record of CRDT fields that can be edited, observed, saved and synchronized without a `Host`.
 * Updates are exchanged as operations, and applied in causal order.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import { discardPromise, shown } from "../../kit/demands.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import { type CrdtType, equalStates } from "../crdt.ts";
import { ExtendedReader } from "../extensions.ts";
import { validateAndDecode } from "../op-validation.ts";
import { isDeliverable } from "../replication/hold-back.ts";
import { crdtRecord, type RecordFields, type RecordOp, type RecordType } from "../types/record.ts";
import type { ValueCodec } from "../value-codec.ts";
import { assertWhole } from "../violation.ts";
import { randomActor } from "./actor-name.ts";
import { withAnyClock } from "./any-clock.ts";
import { ChangeLog } from "./change-log.ts";
import { claimsOf } from "./claims.ts";
import { hasDeletedContent } from "./deleted-content.ts";
import { type Editors, editorOf, lazyEditorsOf, type ReadOf } from "./editors.ts";
import { type Footprint, footprintOf } from "./footprint.ts";
import type { Change, Delta, Encoded, Message, Received } from "./format.ts";
import {
  changeOf,
  completed,
  copyOf,
  decodeChange,
  decodeChanges,
  decodeVersion,
  encodeChanges,
  encodeDelta,
  encodeVersion,
  FORMAT,
} from "./format.ts";
import { History, marksOf, removedByAll } from "./history.ts";
import { attachInternals, type Recorder } from "./internals.ts";
import { type DocumentEvent, Listeners, type PatchEvent } from "./listeners.ts";
import type { Marks } from "./marks.ts";
import { type Patch, PatchWriter } from "./patch-list.ts";
import { diff, watch } from "./patches.ts";
import { Place } from "./place.ts";
import { Schema } from "./schema.ts";
import { plainOf, type RecordShape } from "./shape.ts";
import { States, type Watcher } from "./states.ts";
import { Waiting } from "./waiting.ts";

export type DocumentOptions = {
  /**
   * The format of the bytes that the document writes, which is always 2, so you can leave this out. Stored bytes of
   * format 1 still load.
   */
  readonly format?: 2;
  /**
   * Maximum total size in bytes of the recent updates that the document keeps in memory for its peers. A peer that is
   * further behind receives a partial state. Default: 65,536.
   */
  readonly logBytesMax?: number;
  /**
   * The random source for the document's actor name, which must be unique. In a simulation, pass `host.random`.
   * Default: Web Crypto.
   */
  readonly random?: { uint32(): number };
  /**
   * Earlier versions of the record, which are used to load bytes of format 1, because that format does not list its
   * fields. You need them in `open`, and after you have removed a field.
   *
   * If you have only added fields, the document usually finds the earlier version by itself. That always works if the
   * new fields are the last ones of the outermost record. Otherwise the limit depends on the record's total number of
   * fields, including nested ones: any number of new fields among 14, up to 4 among 25, and up to 3 among 46. Default:
   * none.
   */
  readonly earlier?: readonly CrdtType<unknown, unknown>[];
  /**
   * Custom codecs that other versions of the record use. The document needs them to keep fields that it does not know.
   * Each must have its own `tag`. Default: none.
   */
  readonly codecs?: readonly ValueCodec<unknown>[];
};

/** The options of `update` and `receive`. */
export type ChangeOptions = {
  /**
   * Any value that tells observers what caused the change. It is not sent to peers. A nested update uses the origin of
   * the outermost update.
   */
  readonly origin?: unknown;
};

/** The effects of one call of `update` or `receive`, collected for notifying the listeners. */
type Call = {
  readonly origin: unknown;
  readonly isLocal: boolean;
  readonly applied: Change[];
  /** The dots that a local update has changed, if it deleted content and must be sent as a partial state. Else null. */
  footprint: Footprint | null;
  /** The bytes of a received partial state, if they can be passed to subscribers unchanged. Otherwise null. */
  relayed: Uint8Array | null;
  /** The document's version before the call, if the call merged a snapshot. Otherwise null. */
  before: Clock | null;
  /** The change index of the new updates in each merged snapshot. */
  readonly news: Marks[];
  /** The fields that merged snapshots changed. Empty if there are no subscribers. */
  readonly merged: string[];
  /** The patches for the call's changes. Null if the document has no observers, so that none are computed. */
  readonly patches: Patch[] | null;
  readonly watchers: Watcher[];
};

/**
 * If the updates that a peer lacks have at most this many bytes, they are sent as they are, without checking whether a
 * state delta would be smaller.
 */
const FEW_BYTES = 256;
/**
 * If a peer lacks at most this many updates of the log, they are indexed again, so that its partial state repeats no
 * earlier elements. For more updates, the few repeated elements matter less than the time.
 */
const FEW_UPDATES = 16;
/**
 * A document whose updates are all its own, and total at most this many bytes, frees its draft (the working copy of its
 * state) after each update. Copying so small a state for the next update is cheaper than keeping two copies.
 */
const TINY_BYTES = 512;
const NO_RECORD = crdtRecord({});
const ONLY_FORMAT_2 = "Remove it: documents write only format 2, and still load stored bytes of format 1.";
const ASYNC_UPDATE = "An update cannot be an async function or return a promise. Await first, and then update.";

/**
 * One replica of a shared document, which is a record of CRDT fields. Each instance writes as a new actor, so a save
 * can be loaded any number of times.
 *
 * @example
 * ```ts
 * import { CrdtDocument, crdtRecord, fugueText } from "seedbed/crdt";
 *
 * const note = crdtRecord({ title: fugueText });
 * const laptop = new CrdtDocument(note);
 * laptop.fields.title.push("Shopping");
 * const phone = CrdtDocument.load(note, laptop.save());
 *
 * // Both devices edit while they are offline, and then exchange their changes.
 * laptop.fields.title.push(" list");
 * phone.fields.title.insert(0, "My ");
 * laptop.receive(phone.changesSince(laptop.version()));
 * phone.receive(laptop.changesSince(phone.version()));
 * console.log(phone.read().title); // My Shopping list
 * ```
 */
export class CrdtDocument<F extends RecordFields> {
  /** The editor of each field. Outside `update`, each edit is an update of its own. */
  readonly fields: Editors<F>;
  readonly #type: RecordType;
  #schema: Schema;
  readonly #shape: RecordShape;
  readonly #actor: Actor;
  readonly #states: States;
  readonly #log: ChangeLog;
  readonly #history: History = new History();
  /**
   * Received changes that wait for their dependencies. It is created on first use, because most documents have none.
   */
  #waiting: Waiting | null = null;
  readonly #listeners: Listeners = new Listeners();
  readonly #recorders: Set<Recorder> = new Set();

  /**
   * Creates an empty document.
   *
   * @throws {TypeError} If `type` is not a `crdtRecord`, a field's type has no editor, or an option is invalid.
   * @throws {CrdtError} With the code "out-of-range" if `logBytesMax` is not an integer from 0.
   */
  constructor(type: RecordType<F>, options: DocumentOptions = {}) {
    const { format = FORMAT, logBytesMax = 65_536, random, earlier = [], codecs = [] } = options;
    if (type?.fields === undefined) throw new TypeError("A document needs the result of crdtRecord({ … }).");
    const names = "format logBytesMax random earlier codecs";
    refuseUnknown("CrdtDocument", options, { names }, (message) => new TypeError(message));
    if (format !== FORMAT) throw new TypeError(`The option "format" is ${shown(format)}. ${ONLY_FORMAT_2}`);
    assertWhole(logBytesMax, 0, "logBytesMax");
    this.#actor = randomActor(random);
    this.#type = withAnyClock(type) as RecordType;
    this.#schema = Schema.of({ own: this.#type, earlier, codecs });
    this.#shape = this.#schema.shape as RecordShape;
    this.#log = new ChangeLog(logBytesMax);
    this.#states = new States(this.#schema.named);
    this.fields = editorOf(this.#place()) as Editors<F>;
    attachInternals(this, {
      committed: new Place(this.#shape, {
        actor: this.#actor,
        state: this.#states.committed.state,
        editsHidden: false,
        emit: () => {},
      }),
      draft: new Place(this.#shape, {
        actor: this.#actor,
        state: this.#states.draft,
        editsHidden: true,
        emit: (op, isDecoded) => (isDecoded ? this.#states.stage(op) : this.#edit(op)),
      }),
      recorders: this.#recorders,
      follow: (follower) => this.#listeners.follow(follower),
      isChangedByOthers: (path) => this.#history.isChangedByOthers(path, this.#actor),
      isUpdating: () => this.#states.isUpdating,
      update: (edit, origin) => this.#atomically(edit, origin),
    });
  }

  /**
   * Creates a document from the result of `save`, and throws the same errors as `receive`. `type` may have fields that
   * the saved record lacks, also in nested records, and those start empty. It may also lack fields of the saved record.
   */
  static load<F extends RecordFields>(
    type: RecordType<F>,
    saved: Uint8Array | ArrayBuffer,
    options?: DocumentOptions,
  ): CrdtDocument<F> {
    const document = new CrdtDocument(type, options);
    if (!document.receive(saved)) throw new TypeError("These changes need earlier ones. Load the result of save().");
    return document;
  }

  /**
   * Creates a document without a `crdtRecord` type, for a server that only stores and forwards documents. The document
   * learns its fields from the bytes that it receives, and cannot edit them. It starts empty if `saved` is undefined.
   */
  static open(saved?: Uint8Array | ArrayBuffer, options?: DocumentOptions): CrdtDocument<RecordFields> {
    return saved === undefined ? new CrdtDocument(NO_RECORD, options) : CrdtDocument.load(NO_RECORD, saved, options);
  }

  /** The format of the bytes that the document writes. */
  get format(): 2 {
    return FORMAT;
  }

  /** Returns the values of all fields. To read only one, use its editor. */
  read(): ReadOf<Editors<F>> {
    return plainOf(this.#shape, this.#states.draft) as ReadOf<Editors<F>>;
  }

  /**
   * Runs the synchronous function `edit`, and commits all of its edits as one atomic update. If it throws, nothing
   * changes. If it returns a promise, `update` throws TypeError, nothing changes, and the editors passed to it refuse
   * all later edits.
   */
  update<R>(edit: (fields: Editors<F>) => R, options?: ChangeOptions): R {
    if (edit?.constructor.name === "AsyncFunction") throw new TypeError(ASYNC_UPDATE);
    let isRefused = false;
    // Each update gets its own editors, so that they can be disabled if `edit` returns a promise. Its async code keeps
    // running after the update is rolled back.
    const place = this.#place(() => isRefused);
    return this.#atomically(
      () => {
        const result = edit(lazyEditorsOf(this.#type.fields, place) as Editors<F>);
        isRefused = discardPromise(result);
        if (isRefused) throw new TypeError(ASYNC_UPDATE);
        return result;
      },
      originOf("update", options),
    );
  }

  #place(isRefused?: () => boolean): Place {
    const emit = (op: RecordOp): void => {
      if (isRefused?.()) throw new TypeError(ASYNC_UPDATE);
      this.#atomically(() => {
        this.#edit(op);
        this.#claim(op);
      });
    };
    return new Place(this.#shape, { actor: this.#actor, state: this.#states.draft, editsHidden: false, emit });
  }

  #atomically<R>(work: () => R, origin?: unknown): R {
    const ops: RecordOp[] = [];
    const result = this.#states.attempt(ops, work);
    if (ops.length === 0) return result;
    const { heads, version } = this.#states.committed;
    const needs = heads.copy();
    needs.delete(this.#actor);
    const call = this.#begin(origin, true);
    for (const recorder of this.#recorders) {
      const watcher = recorder.begin(origin);
      if (watcher !== null) call.watchers.push(watcher);
    }
    const { committed, draft } = this.#states;
    if (this.#listeners.hasSubscribers && hasDeletedContent(this.#shape, draft, ops))
      call.footprint = footprintOf(this.#shape, committed.state, draft, ops);
    this.#commit(changeOf(this.#schema, version.next(this.#actor), needs, ops), call);
    this.#notify(call);
    if (version.size === 1 && this.#log.holdsAll(version.get(this.#actor), TINY_BYTES)) this.#states.dropDraft();
    return result;
  }

  /**
   * Calls the listener after each change, until the returned function is called. If the listener throws, the change
   * stays, the other listeners still run, and the call that made the change throws an AggregateError.
   */
  subscribe(listener: (event: DocumentEvent<keyof F & string>) => void): () => void {
    return this.#listeners.subscribe(listener);
  }

  /**
   * Like `subscribe`, but the listener gets patches that apply to the value that `read` returns now. It is not called
   * for a change without patches. If listeners make edits, the document can be ahead of the event.
   */
  observe(listener: (event: PatchEvent) => void): () => void {
    if (this.#states.isUpdating)
      throw new TypeError("An observer cannot be added inside an update. Add it afterwards.");
    return this.#listeners.observe(listener);
  }

  /** Returns the encoded version vector of this document. Pass it to a peer's `changesSince`. */
  version(): Uint8Array {
    return encodeVersion(this.#schema, this.#states.committed.version);
  }

  /**
   * Returns the changes that a peer with the given `version()` lacks, for that peer's `receive`. They have no deleted
   * or overwritten content.
   *
   * @throws {DecodeError} Like `receive`, if the version is damaged or its record is incompatible.
   */
  changesSince(version: Uint8Array | ArrayBuffer): Uint8Array {
    return this.#changesSince(decodeVersion(this.#schema, version));
  }

  /** `news` is the change index of exactly the updates that the peer lacks, if the caller has it. */
  #changesSince(theirs: Clock, news: Marks | null = null): Uint8Array {
    const { committed } = this.#states;
    const schema = this.#schema;
    const missing = this.#log.between(theirs, committed.version);
    const isOutdated = (update: Encoded): boolean =>
      hasDeletedContent(schema.shape, committed.state, decodeChange(schema, update).ops, missing!.length > 1);
    const canSend = missing !== null && !missing.some(isOutdated);
    const updates = canSend ? encodeChanges(schema, missing) : null;
    if (updates !== null && (updates.length <= FEW_BYTES || missing!.length === 1)) return updates;
    const few =
      missing !== null && missing.length <= FEW_UPDATES ? missing.map((it) => decodeChange(schema, it)) : null;
    const exact = few === null ? news : marksOf(schema.shape, committed.state, few);
    const state = encodeDelta(schema, this.#history.since(schema.shape, committed, theirs, exact));
    return updates !== null && updates.length <= state.length ? updates : state;
  }

  /** Returns the whole document, for `load` or `receive`. It includes received changes that wait for earlier ones. */
  save(): Uint8Array {
    const { committed } = this.#states;
    return encodeDelta(this.#schema, this.#history.whole(committed), this.#waiting?.encode(this.#schema));
  }

  /**
   * Applies changes or a save, in any order and any number of times. Returns false if some of the changes must wait for
   * earlier ones. The bytes may come from a record with fewer fields. They
   * may also have unknown fields, which the document keeps and forwards.
   *
   * @throws {DecodeError} If the bytes are damaged, or with the code "incompatible-record" if their record has a retyped
   * field or no field in common with this one. Nothing changes.
   * @throws {CrdtError} If a field's type refuses an update. Only the updates before that one stay applied.
   * @throws {TypeError} If it is called inside `update`.
   */
  receive(bytes: Uint8Array | ArrayBuffer, options?: ChangeOptions): boolean {
    if (this.#states.isUpdating) throw new TypeError("A document cannot receive changes inside an update.");
    const { version, heads } = this.#states.committed;
    const message = decodeChanges(this.#schema, bytes, version);
    const call = this.#begin(originOf("receive", options), false);
    const isNext = message.snapshot?.base.isEmpty === false && message.snapshot.base.covers(heads);
    try {
      this.#take(message, call);
      if (isNext && this.#listeners.hasSubscribers) call.relayed = copyOf(bytes);
      this.#release(call);
    } finally {
      if (call.before !== null || call.applied.length > 0) this.#notify(call);
    }
    return message.early === undefined && message.changes.every(({ actor, sequence }) => version.has(actor, sequence));
  }

  /**
   * Applies the updates and the state in a received message if their causal dependencies have arrived, and buffers them
   * otherwise.
   */
  #take({ schema, changes, snapshot, early, waiting }: Message, call: Call): void {
    const { version } = this.#states.committed;
    this.#adopt(schema);
    if (early !== undefined) (this.#waiting ??= new Waiting()).addState(early, version);
    if (snapshot !== undefined && !version.covers(snapshot.version)) this.#merge(snapshot, call);
    for (const change of changes) {
      if (isDeliverable(change, version)) this.#apply(change, call);
      else if (!version.has(change.actor, change.sequence)) (this.#waiting ??= new Waiting()).updates.add(change);
    }
    for (const message of waiting ?? []) this.#take(message, call);
  }

  /** Applies the waiting updates and partial states whose dependencies have arrived. */
  #release(call: Call): void {
    if (this.#waiting === null) return;
    const { version } = this.#states.committed;
    const { updates } = this.#waiting;
    while (!this.#waiting.isEmpty) {
      for (let next = updates.takeReady(version); next !== null; next = updates.takeReady(version))
        this.#apply(next, call);
      const ready = this.#waiting.takeState(version);
      if (ready === null) return;
      this.#take(decodeChanges(this.#schema, ready.bytes, version), call);
    }
  }

  #adopt(schema: Schema): void {
    if (schema.union !== this.#schema.union) this.#states.widen(schema.named);
    this.#schema = schema;
  }

  /**
   * Stages a local operation after encoding and decoding it. That way the document applies exactly what its peers will,
   * and shares no object with the caller.
   */
  #edit(given: RecordOp): void {
    this.#states.stage(validateAndDecode(this.#type, this.#states.draft, given, true, ExtendedReader));
  }

  /**
   * Writes to the presence flags of the keys and items that a local operation has edited, so that they stay visible if
   * their creator undoes their creation (claims.ts).
   */
  #claim(op: RecordOp): void {
    const claimant = { actor: this.#actor, canUndo: this.#recorders.size > 0 };
    for (const claim of claimsOf(this.#shape, this.#states.draft, op, claimant)) this.#states.stage(claim as RecordOp);
  }

  #begin(origin: unknown, isLocal: boolean): Call {
    const patches = this.#listeners.hasObservers ? [] : null;
    const { state } = this.#states.committed;
    const watchers: Watcher[] =
      patches === null ? [] : [(op) => watch(this.#shape, state, op, new PatchWriter(patches))];
    return {
      origin,
      isLocal,
      applied: [],
      footprint: null,
      relayed: null,
      before: null,
      news: [],
      merged: [],
      patches,
      watchers,
    };
  }

  #apply(update: Received, call: Call): void {
    const change = completed(this.#schema, update);
    this.#states.stageAll(change.ops);
    this.#commit(change, call);
  }

  #commit(change: Change, call: Call): void {
    const { shape } = this.#schema;
    const { committed } = this.#states;
    const removed = removedByAll(shape, committed.state, change);
    this.#states.commit(change, call.watchers);
    this.#history.record(shape, committed, change, removed);
    this.#log.add(change);
    call.applied.push(change);
  }

  #merge(theirs: Delta, call: Call): void {
    const { committed } = this.#states;
    const before = committed.version.copy();
    call.relayed = null;
    const isPartial = !theirs.base.isEmpty;
    this.#states.merge(theirs, isPartial, (old, merged) => {
      call.before ??= withoutChanges(before, call.applied);
      for (const [field, shape] of this.#shape.fields) {
        if (theirs.state[field] === undefined) continue;
        if (call.patches !== null)
          diff(shape, old[field], merged[field], new PatchWriter(call.patches).at(field), theirs.state[field]);
        if (!this.#listeners.hasSubscribers) continue;
        // A partial state comes with an index (`marks`) of the updates that changed each field. Use it to detect a
        // change, instead of encoding the field twice to compare it.
        const isChanged = isPartial
          ? theirs.marks.children?.get(field)?.since(before)
          : !equalStates(this.#schema.named.fields[field]!, old[field], merged[field]);
        if (isChanged) call.merged.push(field);
      }
      call.news.push(this.#history.merge(this.#schema.shape, [old, merged], theirs, before));
    });
  }

  #notify(call: Call): void {
    const { origin, isLocal, applied, merged, patches } = call;
    let event: DocumentEvent | null = null;
    if (this.#listeners.hasSubscribers) {
      const fields = merged.length === 0 ? merged : [...new Set(merged)];
      for (const { ops } of applied)
        for (const { field } of ops) if (!fields.includes(field) && this.#shape.fields.has(field)) fields.push(field);
      event = { fields, changes: this.#changesOf(call), isLocal, origin };
    }
    this.#listeners.notify(event, patches === null || patches.length === 0 ? null : { patches, origin, isLocal });
  }

  /**
   * Encodes the changes of one `update` or `receive` for subscribers. The result omits deleted content, because
   * subscribers forward it to peers.
   */
  #changesOf({ isLocal, applied, before, news, footprint, relayed }: Call): Uint8Array {
    const { committed, draft } = this.#states;
    const schema = this.#schema;
    // A larger state is cut again, because its sender may have named removed dots that this document knew of.
    if (relayed !== null && applied.length === 0 && relayed.length <= FEW_BYTES) return relayed;
    if (before !== null) return this.#changesSince(before, applied.length === 0 && news.length === 1 ? news[0]! : null);
    const ops = applied.length === 1 ? applied[0]!.ops : applied.flatMap((change) => change.ops);
    const isClean = isLocal ? footprint === null : !hasDeletedContent(schema.shape, committed.state, ops);
    if (isClean) return encodeChanges(schema, applied);
    const start = withoutChanges(committed.version, applied);
    if (footprint === null) return this.#changesSince(start);
    // Encode from the draft instead of the equal committed state, because `footprint` is a map keyed by draft objects.
    const ours = { ...committed, state: draft };
    return encodeDelta(schema, this.#history.ofLastUpdate(schema.shape, ours, start, applied[0]!, footprint));
  }
}

/** Returns `options.origin`. Throws TypeError, which names the method `owner`, if `options` has any other key. */
function originOf(owner: string, options: ChangeOptions | undefined): unknown {
  if (typeof options === "string") throw new TypeError(`The options of ${owner} are a string, expected { origin }.`);
  refuseUnknown(owner, options, { names: "origin" }, (message) => new TypeError(message));
  return options?.origin;
}

/** Returns the version vector from before `changes` were applied, given the `version` after them. */
function withoutChanges(version: Clock, changes: readonly Change[]): Clock {
  const earlier = new Map(changes.toReversed().map(({ actor, sequence }) => [actor, sequence - 1]));
  return Clock.of(version.entries.map(({ actor, counter }) => ({ actor, counter: earlier.get(actor) ?? counter })));
}
