/**
 * A record that is edited, observed, saved and synchronized without a host.
 *
 * Updates travel as operations, and apply in causal order. The types cannot undo an operation, so each goes to a draft
 * of the state first, and reaches the committed state only when its whole update has succeeded.
 */
import { discardPromise } from "../../kit/demands.ts";
import { type Actor, Clock } from "../causal/clock.ts";
import { applyValidated, type CrdtType, copyState, decodeOp, demandFit, encodeOp, equalStates } from "../crdt.ts";
import { HoldBack, isDeliverable } from "../replication/hold-back.ts";
import type { RecordFields, RecordOp, RecordState, RecordType } from "../types/record.ts";
import { assertWhole, CrdtError } from "../violation.ts";
import { withAnyClock } from "./any-clock.ts";
import { type Editors, editorsOf, lazyEditorsOf, type Place, type ReadOf, readOf } from "./editors.ts";
import type { Change, Encoded, Snapshot } from "./format.ts";
import { changeOf, decodeChanges, decodeVersion, encodeChanges, encodeVersion } from "./format.ts";
import { Schema } from "./schema.ts";

export type DocumentOptions = {
  /** The size of the recent updates that are kept and saved. A peer further behind gets all data. Default: 65,536. */
  readonly logBytesMax?: number;
  /** Draws the actor's name, which must never repeat. In a simulation, pass `host.random`. Default: Web Crypto. */
  readonly random?: { uint32(): number };
  /**
   * The records of earlier versions of the application. A document finds them by itself if the added fields end the
   * outermost record, or are at most 3 of 46, 4 of 25, or any of 14 fields, counting nested ones. Default: none.
   */
  readonly earlier?: readonly CrdtType<unknown, unknown>[];
};

/** What a listener gets: the fields that were edited, and bytes for `receive` that it may send or store. */
export type DocumentEvent<Field = string> = { fields: readonly Field[]; changes: Uint8Array; isLocal: boolean };

/** Further early updates are dropped. The version does not count them, so `changesSince` supplies them again. */
const WAITING_COUNT_MAX = 100_000;
const ASYNC_UPDATE = "An update cannot be an async function or return a promise. Await first, and then update.";

/** One copy of a shared record. Each instance writes as a new actor, so a save can be loaded any number of times. */
export class CrdtDocument<F extends RecordFields> {
  /** The editor of each field. Outside `update`, each edit is an update of its own. */
  readonly fields: Editors<F>;
  readonly #type: RecordType;
  readonly #schema: Schema;
  readonly #actor: Actor;
  readonly #committed: Snapshot;
  // Invariant: this is the committed state with #ops applied. #ops is null outside an update.
  readonly #draft: RecordState;
  #ops: RecordOp[] | null = null;
  // Invariant: distinct committed updates, in causal order. Merged snapshots and large updates leave gaps.
  readonly #log: Encoded[] = [];
  readonly #logBytesMax: number;
  #logBytes = 0;
  readonly #waiting: HoldBack<Change> = new HoldBack(WAITING_COUNT_MAX);
  readonly #listeners: Set<(event: DocumentEvent) => void> = new Set();
  readonly #events: DocumentEvent[] = [];

  /** Creates an empty document. Throws TypeError for a field whose type has no editor. */
  constructor(type: RecordType<F>, { logBytesMax = 65_536, random, earlier = [], ...rest }: DocumentOptions = {}) {
    if (type?.fields === undefined) throw new TypeError("A document needs the result of crdtRecord({ … }).");
    for (const name of Object.keys(rest))
      throw new TypeError(`"${name}" is no option: use logBytesMax, random or earlier.`);
    assertWhole(logBytesMax, 0, "logBytesMax");
    // biome-ignore lint/style/noRestrictedGlobals: A browser has no Host. Simulated programs pass `random`.
    const name = random ? new Uint8Array(6).map(() => random.uint32()) : crypto.getRandomValues(new Uint8Array(6));
    this.#actor = btoa(String.fromCharCode(...name));
    this.#type = withAnyClock(type) as RecordType;
    this.#schema = new Schema(this.#type, earlier);
    this.#logBytesMax = logBytesMax;
    this.#committed = { version: new Clock(), heads: new Clock(), state: type.create() };
    this.#draft = type.create();
    this.fields = editorsOf(this.#type.fields, this.#place()) as Editors<F>;
  }

  /**
   * Creates a document from the result of `save`, and throws like `receive`. The record may have more fields than the
   * saved one, also in nested records. They start empty.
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

  /** Returns the values of all fields. To read only one, use its editor. */
  read(): ReadOf<Editors<F>> {
    return readOf(this.fields) as ReadOf<Editors<F>>;
  }

  /**
   * Makes one atomic update of all edits in a synchronous function. If that throws, nothing changes. If it returns a
   * promise, `update` throws TypeError, nothing changes, and the editors that it was given refuse all later edits.
   */
  update<R>(edit: (fields: Editors<F>) => R): R {
    if (edit?.constructor.name === "AsyncFunction") throw new TypeError(ASYNC_UPDATE);
    let isRefused = false;
    // An update has editors of its own, because an async helper goes on after its update was undone.
    const place = this.#place(() => isRefused);
    return this.#atomically(() => {
      const result = edit(lazyEditorsOf(this.#type.fields, place) as Editors<F>);
      isRefused = discardPromise(result);
      if (isRefused) throw new TypeError(ASYNC_UPDATE);
      return result;
    });
  }

  #place(isRefused?: () => boolean): Place {
    const emit = (op: RecordOp): void => {
      if (isRefused?.()) throw new TypeError(ASYNC_UPDATE);
      this.#atomically(() => this.#edit(op));
    };
    return { actor: this.#actor, get: <S>() => this.#draft as S, emit };
  }

  #atomically<R>(work: () => R): R {
    if (this.#ops !== null) return this.#attempt(this.#ops, work);
    const ops: RecordOp[] = [];
    const result = this.#attempt(ops, work);
    if (ops.length === 0) return result;
    const needs = this.#committed.heads.copy();
    needs.delete(this.#actor);
    const change = changeOf(this.#type, this.#committed.version.next(this.#actor), needs, ops);
    this.#commit(change);
    this.#notify([change], null, true);
    return result;
  }

  /**
   * Calls the listener after each change, until the returned function is called. If it throws, the change stays, the
   * other listeners run, and the call that made the change throws an AggregateError.
   */
  subscribe(listener: (event: DocumentEvent<keyof F & string>) => void): () => void {
    if (typeof listener !== "function") throw new TypeError("A listener must be a function.");
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Says which updates this document has, for a peer's `changesSince`. */
  version(): Uint8Array {
    return encodeVersion(this.#type, this.#committed.version);
  }

  /** Returns what a document of that version lacks, for its `receive`. */
  changesSince(version: Uint8Array | ArrayBuffer): Uint8Array {
    const theirs = decodeVersion(this.#schema, version);
    let count = 0;
    for (const { actor, counter } of this.#committed.version.entries) count += Math.max(0, counter - theirs.get(actor));
    const missing: Encoded[] = [];
    for (let i = this.#log.length - 1; missing.length < count; i--) {
      const change = this.#log[i];
      if (change === undefined) return this.save();
      if (!theirs.has(change.actor, change.sequence)) missing.push(change);
    }
    return encodeChanges(this.#type, missing.reverse());
  }

  /** Returns the whole document with its recent updates, for `load` or `receive`. */
  save(): Uint8Array {
    return encodeChanges(this.#type, this.#log, this.#committed);
  }

  /**
   * Applies changes or a save, in any order and any number of times. Returns false if some of them wait, unsaved, for
   * earlier ones. They may come from a record with fewer fields. Damaged bytes and any other record throw DecodeError,
   * and change nothing. An update that a field's type refuses throws CrdtError, and only the updates before it stay.
   */
  receive(bytes: Uint8Array | ArrayBuffer): boolean {
    if (this.#ops !== null) throw new TypeError("A document cannot receive changes inside an update.");
    const [changes, snapshot] = decodeChanges(this.#schema, bytes);
    const { version } = this.#committed;
    const merged = snapshot === undefined ? null : this.#merge(snapshot, changes);
    const applied: Change[] = [];
    try {
      for (const change of changes) {
        if (isDeliverable(change, version)) applied.push(this.#apply(change));
        else if (!version.has(change.actor, change.sequence)) this.#waiting.add(change);
      }
      for (let next = this.#waiting.takeReady(version); next !== null; next = this.#waiting.takeReady(version))
        applied.push(this.#apply(next));
    } finally {
      if (merged !== null || applied.length > 0) this.#notify(applied, merged, false);
    }
    return changes.every(({ actor, sequence }) => version.has(actor, sequence));
  }

  /** The decoded operation is what peers will apply, and shares nothing with the caller's values. */
  #edit(given: RecordOp): void {
    demandFit(this.#type, this.#draft, given, true);
    this.#stage(decodeOp(this.#type, encodeOp(this.#type, given)));
  }

  #stage(op: RecordOp): void {
    applyValidated(this.#type, this.#draft, op);
    this.#ops!.push(op);
  }

  /** Adds what the work stages to `ops`. If it throws, the fields that it has changed are rebuilt. */
  #attempt<R>(ops: RecordOp[], work: () => R): R {
    const [outer, start] = [this.#ops, ops.length];
    this.#ops = ops;
    try {
      return work();
    } catch (error) {
      for (const field of new Set(ops.splice(start).map((op) => op.field))) {
        this.#draft[field] = copyState(this.#type.fields[field]!, this.#committed.state[field]);
        for (const op of ops) if (op.field === field) this.#type.apply(this.#draft, op);
      }
      throw error;
    } finally {
      this.#ops = outer;
    }
  }

  #apply(change: Change): Change {
    this.#attempt([], () => change.ops.forEach(this.#stage, this));
    this.#commit(change);
    return change;
  }

  #commit(change: Change): void {
    const { state, version, heads } = this.#committed;
    for (const op of change.ops) this.#type.apply(state, op);
    version.raise(change.actor, change.sequence);
    heads.resetRemove(change.needs);
    heads.raise(change.actor, change.sequence);
    this.#remember(change);
  }

  #remember({ actor, sequence, bytes }: Encoded): void {
    if (bytes.length > this.#logBytesMax) return;
    this.#log.push({ actor, sequence, bytes });
    this.#logBytes += bytes.length;
    while (this.#logBytes > this.#logBytesMax) this.#logBytes -= this.#log.shift()!.bytes.length;
  }

  /** Returns the fields that changed, if anyone listens, or null if the snapshot has no new update. */
  #merge(theirs: Snapshot, log: readonly Encoded[]): string[] | null {
    const { state, version, heads } = this.#committed;
    if (version.covers(theirs.version)) return null;
    const found = this.#type.validateMerge(this.#draft, theirs.state);
    if (found !== null) throw new CrdtError(found);
    this.#type.merge(this.#draft, theirs.state);
    const fields = this.#listeners.size === 0 ? [] : Object.keys(state);
    const changed = fields.filter((at) => !equalStates(this.#type.fields[at]!, state[at], this.#draft[at]));
    this.#type.merge(state, theirs.state);
    // The updates that the sender lacks go last, or its log could push them out just before it asks for them.
    const all = [...this.#log.splice(0), ...log.filter(({ actor, sequence }) => !version.has(actor, sequence))];
    const rank = ({ actor, sequence }: Encoded): number => (theirs.version.has(actor, sequence) ? 0 : 1);
    this.#logBytes = 0;
    for (const change of all.sort((a, b) => rank(a) - rank(b))) this.#remember(change);
    heads.retain((actor, counter) => !theirs.version.has(actor, counter) || theirs.heads.get(actor) === counter);
    for (const dot of theirs.heads.entries) if (!version.has(dot.actor, dot.counter)) heads.raiseTo(dot);
    version.merge(theirs.version);
    return changed;
  }

  /** A change that a listener makes is queued, so that all listeners get the events in order. */
  #notify(applied: readonly Change[], merged: readonly string[] | null, isLocal: boolean): void {
    if (this.#listeners.size === 0) return;
    const fields = [...new Set([...(merged ?? []), ...applied.flatMap(({ ops }) => ops.map((op) => op.field))])];
    const changes = merged === null ? encodeChanges(this.#type, applied) : this.save();
    if (this.#events.push({ fields, changes, isLocal }) > 1) return;
    const errors: unknown[] = [];
    for (const event of this.#events) {
      for (const listener of [...this.#listeners]) {
        try {
          if (this.#listeners.has(listener)) listener(event);
        } catch (error) {
          errors.push(error);
        }
      }
    }
    this.#events.length = 0;
    if (errors.length > 0) throw new AggregateError(errors, "The document has changed, but a listener threw.");
  }
}
