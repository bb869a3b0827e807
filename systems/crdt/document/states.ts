/**
 * The two copies of a document's state, which make updates atomic. CRDT types cannot undo an operation, so each
 * operation is applied to a draft first. It reaches the committed state only when its whole update has succeeded.
 */
import { Clock } from "../causal/clock.ts";
import { applyValidated } from "../crdt.ts";
import type { RecordOp, RecordState, RecordType } from "../types/record.ts";
import { CrdtError } from "../violation.ts";
import type { Change, Snapshot } from "./format.ts";
import { widen } from "./schema.ts";
import { isShared, reshare, unshare, unshareMerged } from "./unshare.ts";

/**
 * A callback that runs before an operation is applied to the committed state. The function that it returns runs
 * afterwards.
 */
export type Watcher = (op: RecordOp) => () => void;

export class States {
  readonly committed: Snapshot;
  // Invariant: `draft` is the committed state with `#ops` applied, and `#ops` is null outside an update. The draft may
  // share parts with the committed state, and copies such a part before changing it.
  readonly draft: RecordState;
  #ops: RecordOp[] | null = null;
  #type: RecordType;

  constructor(type: RecordType) {
    this.#type = type;
    this.committed = { version: new Clock(), heads: new Clock(), state: type.create() };
    this.draft = { ...this.committed.state };
  }

  get isUpdating(): boolean {
    return this.#ops !== null;
  }

  /** Changes the type to one with more fields, which start empty. */
  widen(type: RecordType): void {
    this.#type = type;
    widen(type, this.committed.state);
    widen(type, this.draft);
  }

  /**
   * Runs `work`, and collects the operations that it stages in `outermost`, or in the enclosing update's list if this
   * call is nested. If `work` throws, its operations are rolled back by rebuilding the draft parts that it changed.
   */
  attempt<R>(outermost: RecordOp[], work: () => R): R {
    const outer = this.#ops;
    const ops = outer ?? outermost;
    const start = ops.length;
    this.#ops = ops;
    try {
      return work();
    } catch (error) {
      const fields = new Set(ops.slice(start).map((op) => op.field));
      for (const op of ops) if (fields.has(op.field)) reshare(this.#type, this.draft, this.committed.state, op);
      ops.length = start;
      for (const op of ops) if (fields.has(op.field)) this.#type.apply(this.#draftFor(op), op);
      throw error;
    } finally {
      this.#ops = outer;
    }
  }

  /** Applies an operation to the draft, or throws CrdtError. Must be called inside `attempt`. */
  stage(op: RecordOp): void {
    applyValidated(this.#type, this.#draftFor(op), op);
    this.#ops!.push(op);
  }

  /** Stages all operations of a received update, or throws CrdtError and stages none. Must be followed by `commit`. */
  stageAll(ops: readonly RecordOp[]): void {
    if (ops.length !== 1) {
      this.attempt([], () => ops.forEach(this.stage, this));
      return;
    }
    // A single operation is validated first, so it needs no rollback. If the part that it changes is the same object in
    // the draft and the committed state, leave it to `commit`, which then updates both without a copy.
    const op = ops[0]!;
    const found = this.#type.validateOp(this.draft, op);
    if (found !== null) throw new CrdtError(found);
    if (!isShared(this.#type, this.draft, this.committed.state, op)) this.#type.apply(this.#draftFor(op), op);
  }

  /**
   * Frees memory by making the draft share all fields with the committed state again. Call it only outside an update.
   */
  dropDraft(): void {
    Object.assign(this.draft, this.committed.state);
  }

  /**
   * Applies a change to the committed state, calls the watchers around each operation, and advances the version. The
   * change's operations must already have been staged.
   */
  commit(change: Change, watchers: readonly Watcher[]): void {
    const { state, version, heads } = this.committed;
    for (const op of change.ops) {
      const afterCallbacks = watchers.map((watcher) => watcher(op));
      this.#type.apply(state, op);
      for (const afterCallback of afterCallbacks) afterCallback();
    }
    version.raise(change.actor, change.sequence);
    heads.resetRemove(change.needs);
    heads.raise(change.actor, change.sequence);
  }

  /**
   * Merges a snapshot, or throws CrdtError if it is invalid. An empty document adopts the snapshot's state without
   * copying it. `compare` is called with the states before and after the merge. With `isPartial`, the snapshot is a
   * delta whose records may omit fields. Otherwise any missing fields are added to the snapshot, with empty values.
   */
  merge(theirs: Snapshot, isPartial: boolean, compare: (before: RecordState, after: RecordState) => void): void {
    const { state, version, heads } = this.committed;
    if (!isPartial) widen(this.#type, theirs.state);
    const found = this.#type.validateMerge(this.draft, theirs.state);
    if (found !== null) throw new CrdtError(found);
    const isEmpty = version.isEmpty;
    if (isEmpty) Object.assign(this.draft, theirs.state);
    else this.#type.merge(unshareMerged(this.#type, this.draft, state, theirs.state) as RecordState, theirs.state);
    compare(state, this.draft);
    if (isEmpty) Object.assign(state, theirs.state);
    else this.#type.merge(state, theirs.state);
    heads.retain((actor, counter) => !theirs.version.has(actor, counter) || theirs.heads.get(actor) === counter);
    for (const dot of theirs.heads.entries) if (!version.has(dot.actor, dot.counter)) heads.raiseTo(dot);
    version.merge(theirs.version);
  }

  #draftFor(op: RecordOp): RecordState {
    return unshare(this.#type, this.draft, this.committed.state, op) as RecordState;
  }
}
