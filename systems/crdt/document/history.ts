/**
 * What a document remembers about all its updates, so that it can give a peer only the part of the state that the peer
 * lacks. Unlike the log of recent updates, the history holds no content and never forgets an update.
 */
import { type Actor, Clock, type Dot } from "../causal/clock.ts";
import type { DotRange } from "../lists/origin-run.ts";
import type { RecordState } from "../types/record.ts";
import type { ValueKey } from "../value-codec.ts";
import type { Footprint } from "./footprint.ts";
import type { Change, Delta, Snapshot } from "./format.ts";
import { Marks } from "./marks.ts";
import { cut } from "./partial.ts";
import { removedBy } from "./removed-dots.ts";
import type { Shape } from "./shape.ts";

/** The approximate number of bytes that an update needs besides its content. */
const UPDATE_OVERHEAD_BYTES = 32;

/** For each operation of an update, the dots that it may remove. */
export type Removed = readonly (readonly DotRange[] | null)[];

/** Returns the dots that the operations of an update may remove from the state `before`. */
export function removedByAll(shape: Shape, before: RecordState | undefined, { ops }: Change): Removed {
  return ops.map((op) => removedBy(shape, before, op));
}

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
  record(shape: Shape, { state, version }: Snapshot, change: Change, removed: Removed): void {
    const dot = { actor: change.actor, counter: change.sequence };
    mark(this.#marks, shape, state, change, removed);
    for (const { actor, counter } of change.needs.entries)
      if (version.get(actor) === counter && !this.#successors.has(actor)) this.#successors.set(actor, dot);
    this.#successors.delete(change.actor);
  }

  /**
   * Records the merge of a snapshot, which turns the state `old` with the version `before` into `merged`. Returns the
   * change index of the new updates.
   */
  merge(shape: Shape, [old, merged]: readonly [RecordState, RecordState], theirs: Delta, before: Clock): Marks {
    const news = before.isEmpty ? theirs.marks : (theirs.marks.since(before) ?? new Marks());
    if (before.isEmpty) this.#marks = news;
    else {
      this.#marks.recordMerge(shape, old, theirs.state, news);
      this.#marks.absorb(shape, merged, news);
    }
    for (const dot of theirs.unmarked.entries) if (!before.has(dot.actor, dot.counter)) this.#unmarked.raiseTo(dot);
    for (const { actor, counter } of theirs.version.entries) {
      const have = before.get(actor);
      if (counter < have || (counter === have && this.#successors.has(actor))) continue;
      const successor = theirs.successors.get(actor);
      if (successor === undefined || successor.actor === actor) this.#successors.delete(actor);
      else this.#successors.set(actor, successor);
    }
    return news;
  }

  /** Returns the document's whole state with its history. */
  whole(ours: Snapshot): Delta {
    return { ...ours, base: new Clock(), marks: this.#marks, unmarked: this.#unmarked, successors: this.#successors };
  }

  /**
   * Returns the part of the document's state that a peer with the version `theirs` lacks. With `exact`, the change index
   * of exactly the updates that the peer lacks, the result repeats no elements that the peer has.
   */
  since(shape: Shape, ours: Snapshot, theirs: Clock, exact: Marks | null): Delta {
    const actors = this.#actorsSince(ours, theirs);
    if (actors === null) return this.whole(ours);
    const marks = this.#marks.since(theirs, true) ?? new Marks();
    if (exact !== null) marks.narrow(exact);
    return { ...actors, marks, state: cut(shape, ours.state, marks) as RecordState };
  }

  /**
   * Returns a delta with the part of the state that the last update has changed. Its cost depends on the size of that
   * update, and not on the size of the document.
   */
  ofLastUpdate(shape: Shape, ours: Snapshot, before: Clock, change: Change, footprint: Footprint): Delta {
    const actors = this.#actorsSince(ours, before);
    if (actors === null) return this.whole(ours);
    const marks = new Marks();
    mark(marks, shape, ours.state, change, removedByAll(shape, undefined, change));
    const { version, heads, base, unmarked, successors } = actors;
    const state = cut(shape, ours.state, marks, footprint) as RecordState;
    return { version, heads, base, unmarked, successors, marks, state };
  }

  /**
   * Returns the clocks of a partial state for a peer at version `theirs`, or null if the peer needs the whole state.
   */
  #actorsSince(ours: Snapshot, theirs: Clock): Omit<Delta, "marks" | "state"> | null {
    if (!theirs.covers(this.#unmarked)) return null;
    const version = ours.version.copy();
    version.retain((actor, counter) => {
      const successor = this.#successors.get(actor);
      return !theirs.has(actor, counter) || successor === undefined || !theirs.has(successor.actor, successor.counter);
    });
    const base = version.greatestLowerBound(theirs);
    return base.isEmpty
      ? null
      : { version, heads: ours.heads, base, unmarked: new Clock(), successors: this.#successors };
  }

  /** True if an actor other than `actor` has changed the value at `path`, a list of fields, keys and item ids. */
  isChangedByOthers(path: readonly ValueKey[], actor: Actor): boolean {
    const marks = path.reduce((outer: Marks | undefined, name) => outer?.children?.get(name), this.#marks);
    return marks !== undefined && marks.since(Clock.of([{ actor, counter: Infinity }])) !== null;
  }
}

/** Returns the change index of some updates, without what they have removed. `state` must contain them. */
export function marksOf(shape: Shape, state: RecordState, changes: readonly Change[]): Marks {
  const marks = new Marks();
  for (const change of changes) mark(marks, shape, state, change, []);
  return marks;
}

/** Records in the change index `marks` what an update has changed. `state` must already contain the update. */
function mark(marks: Marks, shape: Shape, state: RecordState, change: Change, removed: Removed): void {
  const { actor, sequence, ops } = change;
  const bytes = Math.max(1, Math.floor(change.bytes.length / ops.length) - UPDATE_OVERHEAD_BYTES);
  const dot = { actor, counter: sequence };
  const clock = new Clock();
  clock.raiseTo(dot);
  for (let i = 0; i < ops.length; i++)
    marks.record(shape, state, ops[i], { dot, clock, bytes, removed: removed[i] ?? null });
}
