/**
 * What a document remembers about all its updates, so that it can give a peer only the part of the state that the peer
 * lacks. Unlike the log of recent updates, the history holds no content and never forgets an update.
 */
import { type Actor, Clock, type Dot } from "../causal/clock.ts";
import type { RecordState } from "../types/record.ts";
import type { Change, Delta, Snapshot } from "./format.ts";
import { Marks } from "./marks.ts";
import { cut } from "./partial.ts";
import type { Shape } from "./shape.ts";

/** The approximate number of bytes that an update needs besides its content. */
const UPDATE_OVERHEAD_BYTES = 32;

export class History {
  #marks: Marks = new Marks();
  /**
   * The updates that arrived in a snapshot of binary format 1, which does not record what each update changed. A peer
   * that lacks any of them is sent the whole state.
   */
  readonly #unmarked: Clock = new Clock();
  /**
   * For each actor, an update that depends on the actor's last one, if any is known. A peer that has this successor has
   * all updates of the actor, so a partial state need not name the actor. A document can have thousands of past actors.
   */
  readonly #successors: Map<Actor, Dot> = new Map();

  /** Records a change that has been committed. */
  record(shape: Shape, { state, version }: Snapshot, change: Change): void {
    const dot = { actor: change.actor, counter: change.sequence };
    const bytes = Math.max(1, Math.floor(change.bytes.length / change.ops.length) - UPDATE_OVERHEAD_BYTES);
    for (const op of change.ops) this.#marks.record(shape, state, op, { dot, bytes });
    for (const { actor, counter } of change.needs.entries)
      if (version.get(actor) === counter && !this.#successors.has(actor)) this.#successors.set(actor, dot);
    this.#successors.delete(change.actor);
  }

  /** Records a snapshot that has been merged into `state`. `before` is the document's version before the merge. */
  merge(shape: Shape, state: RecordState, theirs: Delta, before: Clock): void {
    if (before.isEmpty) this.#marks = theirs.marks;
    else this.#marks.absorb(shape, state, theirs.marks.since(before) ?? new Marks());
    for (const dot of theirs.unmarked.entries) if (!before.has(dot.actor, dot.counter)) this.#unmarked.raiseTo(dot);
    for (const { actor, counter } of theirs.version.entries) {
      const have = before.get(actor);
      if (counter < have || (counter === have && this.#successors.has(actor))) continue;
      const successor = theirs.successors.get(actor);
      if (successor === undefined || successor.actor === actor) this.#successors.delete(actor);
      else this.#successors.set(actor, successor);
    }
  }

  /** Returns the document's whole state with its history. */
  whole(ours: Snapshot): Delta {
    return { ...ours, base: new Clock(), marks: this.#marks, unmarked: this.#unmarked, successors: this.#successors };
  }

  /** Returns the part of the document's state that a peer with the version `theirs` lacks. */
  since(shape: Shape, ours: Snapshot, theirs: Clock): Delta {
    if (!theirs.covers(this.#unmarked)) return this.whole(ours);
    const version = ours.version.copy();
    version.retain((actor, counter) => {
      const successor = this.#successors.get(actor);
      return !theirs.has(actor, counter) || successor === undefined || !theirs.has(successor.actor, successor.counter);
    });
    const base = version.greatestLowerBound(theirs);
    if (base.isEmpty) return this.whole(ours);
    const marks = this.#marks.since(theirs) ?? new Marks();
    const state = cut(shape, ours.state, marks) as RecordState;
    return { version, heads: ours.heads, state, base, marks, unmarked: new Clock(), successors: this.#successors };
  }
}
