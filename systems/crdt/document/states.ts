/**
 * The two copies of a document's state. The types cannot undo an operation, so each goes to a draft first, and reaches
 * the committed state only when its whole update has succeeded.
 */
import { Clock } from "../causal/clock.ts";
import { applyValidated } from "../crdt.ts";
import type { RecordOp, RecordState, RecordType } from "../types/record.ts";
import { CrdtError } from "../violation.ts";
import type { Change, Snapshot } from "./format.ts";
import { unshare } from "./unshare.ts";

/** It is called before the operation is applied to the committed state, and its result afterwards. */
export type Watcher = (op: RecordOp) => () => void;

export class States {
  readonly committed: Snapshot;
  // Invariant: this is the committed state with #ops applied. #ops is null outside an update. The two
  // may share parts, which are then not changed.
  readonly draft: RecordState;
  #ops: RecordOp[] | null = null;
  readonly #type: RecordType;

  constructor(type: RecordType) {
    this.#type = type;
    this.committed = { version: new Clock(), heads: new Clock(), state: type.create() };
    this.draft = type.create();
  }

  get isUpdating(): boolean {
    return this.#ops !== null;
  }

  /**
   * Adds what the work stages to `outermost`, or to the update that is under way. If it throws, the fields that it has
   * changed are rebuilt.
   */
  attempt<R>(outermost: RecordOp[], work: () => R): R {
    const outer = this.#ops;
    const ops = outer ?? outermost;
    const start = ops.length;
    this.#ops = ops;
    try {
      return work();
    } catch (error) {
      for (const field of new Set(ops.splice(start).map((op) => op.field))) {
        this.draft[field] = this.committed.state[field];
        for (const op of ops) if (op.field === field) this.#type.apply(this.#draftFor(op), op);
      }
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

  /** The operations of the change must have been staged. */
  commit(change: Change, watchers: readonly Watcher[]): void {
    const { state, version, heads } = this.committed;
    for (const op of change.ops) {
      const sequels = watchers.map((watcher) => watcher(op));
      this.#type.apply(state, op);
      for (const sequel of sequels) sequel();
    }
    version.raise(change.actor, change.sequence);
    heads.resetRemove(change.needs);
    heads.raise(change.actor, change.sequence);
  }

  /** Merges a snapshot, or throws CrdtError. An empty document adopts its state. `compare` gets both versions. */
  merge(theirs: Snapshot, compare: (before: RecordState, after: RecordState) => void): void {
    const { state, version, heads } = this.committed;
    const found = this.#type.validateMerge(this.draft, theirs.state);
    if (found !== null) throw new CrdtError(found);
    const isEmpty = version.isEmpty;
    if (isEmpty) Object.assign(this.draft, theirs.state);
    else this.#type.merge(this.#draftFor(null), theirs.state);
    compare(state, this.draft);
    if (isEmpty) Object.assign(state, theirs.state);
    else this.#type.merge(state, theirs.state);
    heads.retain((actor, counter) => !theirs.version.has(actor, counter) || theirs.heads.get(actor) === counter);
    for (const dot of theirs.heads.entries) if (!version.has(dot.actor, dot.counter)) heads.raiseTo(dot);
    version.merge(theirs.version);
  }

  #draftFor(op: RecordOp | null): RecordState {
    return unshare(this.#type, this.draft, this.committed.state, op) as RecordState;
  }
}
