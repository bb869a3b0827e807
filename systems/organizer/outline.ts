/**
 * The tree of notes that results from a set of changes. It is a movable-tree CRDT in which each note has a Fugue text
 * and a last-writer-wins status. Devices that have applied the same changes, in any causal order, have the same
 * outline.
 */
import { type LwwRegister, lwwRegister } from "../crdt/types/lww-register.ts";
import { type MoveOp, type MoveTree, moveTree, TREE_ROOT, TREE_TRASH } from "../crdt/types/move-tree.ts";
import type { ValueCodec } from "../crdt/value-codec.ts";
import { compareText } from "../kit/text.ts";
import {
  type Change,
  EDIT,
  type Edit,
  type NoteId,
  type Status,
  type TextOp,
  type TreeEdit,
  writerOf,
} from "./change.ts";
import { comparePositions } from "./position.ts";
import { textOf } from "./text.ts";

/** The parent of the top-level notes. */
export const ROOT: NoteId = TREE_ROOT;
/** The parent of deleted notes, which keep their subtrees. */
export const TRASH: NoteId = TREE_TRASH;

/** A read-only view of one note, which reflects later changes. */
export type Note = {
  readonly id: NoteId;
  readonly createdMs: number;
  readonly text: string;
  readonly status: Status;
  /** The CRDT operations that produced the text, in arrival order. Their count serves as the text's version number. */
  readonly ops: readonly TextOp[];
};

export type Visit = { readonly note: Note; readonly depth: number };

type StatusEdit = Extract<Edit, { readonly status: Status }>;

const TREE = moveTree(editCodec<TreeEdit>());
const REGISTER = lwwRegister({ codec: editCodec<StatusEdit>(), nowUs: () => 0, aheadUsMax: Number.MAX_SAFE_INTEGER });
const STAMP_MODULUS = 4_294_967_291;

class NoteState implements Note {
  readonly id: NoteId;
  readonly createdMs: number;
  readonly ops: TextOp[] = [];
  readonly register: LwwRegister<StatusEdit> = REGISTER.create();
  /** A fingerprint of the edits to this note's text and status: the sum of their hashes. */
  stamp = 0;
  merged: string | null = null;

  constructor(id: NoteId, createdMs: number) {
    this.id = id;
    this.createdMs = createdMs;
  }

  get text(): string {
    return (this.merged ??= textOf(this.ops));
  }

  get status(): Status {
    return REGISTER.read(this.register)!.status; // Creating a note always writes a status.
  }
}

export class Outline {
  readonly #tree: MoveTree<TreeEdit> = TREE.create();
  readonly #notes: Map<NoteId, NoteState> = new Map();
  readonly #sorted: Map<NoteId, readonly Note[]> = new Map();
  #nextTime = 1;
  #all: readonly Visit[] | null = null;

  /** The next Lamport time, which is greater than the time of every edit applied so far. */
  get nextTime(): number {
    return this.#nextTime;
  }

  /** All notes outside the trash in depth-first order, like `walk()`, but cached until the tree changes. */
  get all(): readonly Visit[] {
    return (this.#all ??= this.walk());
  }

  /** Returns the note with this id, even if it is in the trash. */
  get(id: NoteId): Note | undefined {
    return this.#notes.get(id);
  }

  parentOf(id: NoteId): NoteId | undefined {
    return TREE.parentOf(this.#tree, id);
  }

  /** Returns the edit that put a note in its current place. The note must exist. */
  placeOf(id: NoteId): TreeEdit {
    return TREE.metaOf(this.#tree, id)!;
  }

  /** True for ROOT and its descendants, and false for a deleted or unknown note. */
  isPresent(id: NoteId): boolean {
    return TREE.isPresent(this.#tree, id);
  }

  /** Returns the ids of a note and its ancestors, nearest first, without ROOT or TRASH. */
  lineageOf(id: NoteId): NoteId[] {
    const lineage: NoteId[] = [];
    for (let at = id; this.#notes.has(at); at = this.parentOf(at)!) lineage.push(at);
    return lineage;
  }

  childrenOf(parent: NoteId): readonly Note[] {
    const ids = this.#tree.children.get(parent);
    if (ids === undefined) return [];
    let children = this.#sorted.get(parent);
    if (children === undefined) {
      const places = [...ids].map((id) => this.placeOf(id));
      places.sort((a, b) => comparePositions(a.position, b.position) || compareText(a.note, b.note));
      children = places.map(({ note }) => this.#notes.get(note)!);
      this.#sorted.set(parent, children);
    }
    return children;
  }

  /**
   * Returns the descendants of `top` in depth-first order, with its children at depth 0. It skips the children of a
   * note for which `isEntered` returns false.
   */
  walk(top: NoteId = ROOT, isEntered: (note: Note) => boolean = () => true): Visit[] {
    const visits: Visit[] = [];
    const stack = [{ notes: this.childrenOf(top), next: 0 }];
    while (stack.length > 0) {
      const level = stack[stack.length - 1]!;
      const note = level.notes[level.next++];
      if (note === undefined) stack.pop();
      else {
        visits.push({ note, depth: stack.length - 1 });
        if (this.#tree.children.has(note.id) && isEntered(note))
          stack.push({ notes: this.childrenOf(note.id), next: 0 });
      }
    }
    return visits;
  }

  /** Returns a fingerprint of all edits to a note and its subtree. A deletion records it, to detect later edits. */
  stampOf(id: NoteId): number {
    const notes = [this.#notes.get(id)!, ...this.walk(id).map(({ note }) => note as NoteState)];
    return notes.reduce((sum, { stamp }) => (sum + stamp) % STAMP_MODULUS, 0);
  }

  /** True if this note was deleted, and its subtree differs from what it was on the deleting device. */
  isChangedInTrash(id: NoteId): boolean {
    const place = this.placeOf(id);
    return place.kind === "delete" && place.stamp !== this.stampOf(id);
  }

  /**
   * Returns false if the changes refer to a note that is neither in the outline nor created by an earlier edit among
   * them.
   */
  canApply(changes: readonly Change[]): boolean {
    const created = new Set<NoteId>();
    const exists = (id: NoteId): boolean => this.#notes.has(id) || created.has(id);
    for (const { edits } of changes) {
      for (const edit of edits) {
        if ("parent" in edit && edit.parent !== ROOT && !exists(edit.parent)) return false;
        if (edit.kind === "create") created.add(edit.note);
        else if (!exists(edit.note)) return false;
      }
    }
    return true;
  }

  /** Applies changes, which must be new to the outline and in causal order. */
  apply(changes: readonly Change[]): void {
    const moves: MoveOp<TreeEdit>[] = [];
    for (const change of changes) {
      const { actor } = change;
      let { time } = change;
      for (const edit of change.edits) {
        if ("parent" in edit)
          moves.push({
            time,
            actor,
            child: edit.note,
            parent: edit.kind === "delete" ? TRASH : edit.parent,
            meta: edit,
          });
        if (edit.kind !== "move" && edit.kind !== "delete") this.#write(edit, change, time);
        time += 1;
      }
      this.#nextTime = Math.max(this.#nextTime, time);
    }
    if (moves.length > 0) this.#move(moves);
  }

  #write(edit: StatusEdit | Extract<Edit, { readonly kind: "text" }>, change: Change, time: number): void {
    if (edit.kind === "create" && !this.#notes.has(edit.note))
      this.#notes.set(edit.note, new NoteState(edit.note, edit.createdMs));
    const note = this.#notes.get(edit.note)!;
    note.stamp = (note.stamp + hashOf(change.actor, time)) % STAMP_MODULUS;
    note.merged = null;
    if (edit.kind === "text") for (const op of edit.ops) note.ops.push(op);
    else REGISTER.apply(note.register, { timeUs: time, actor: change.actor, value: edit });
    if (edit.kind !== "create" || edit.text === "") return;
    const dot = { actor: writerOf(change), counter: 1 };
    note.ops.push({ kind: "insert", dot, left: null, right: null, stamp: 0, content: edit.text });
  }

  /**
   * Applies moves to the tree. A move that arrives out of order makes the CRDT undo and redo all later moves, so such a
   * batch is merged as one delta, which does that only once.
   */
  #move(moves: MoveOp<TreeEdit>[]): void {
    moves.sort((a, b) => a.time - b.time || compareText(a.actor, b.actor));
    const isLate = moves[0]!.time <= TREE.trimming!.timeOf(this.#tree);
    const target = isLate ? TREE.create() : this.#tree;
    this.#all = null;
    if (isLate) this.#sorted.clear();
    for (const move of moves) {
      if (this.#sorted.size > 0) {
        this.#sorted.delete(move.parent);
        this.#sorted.delete(this.parentOf(move.child) ?? move.parent);
      }
      TREE.apply(target, move);
    }
    if (isLate) TREE.merge(this.#tree, target);
  }
}

/**
 * Hashes the identity of an edit for a subtree's fingerprint. Sums of plain Lamport times would collide: a note that
 * leaves the subtree could cancel out the edits that arrive.
 */
function hashOf(actor: string, time: number): number {
  let hash = time;
  for (let i = 0; i < actor.length; i++) hash = Math.imul(hash ^ (hash >>> 15) ^ actor.charCodeAt(i), 0x2c1b3c6d);
  return hash >>> 0;
}

/** Returns the codec with which the tree and register CRDTs store a whole edit as their value. */
function editCodec<E extends Edit>(): ValueCodec<E> {
  const read = EDIT.read as ValueCodec<E>["read"];
  return { name: "edit", tag: 0, isImmutable: true, keyOf: JSON.stringify, write: EDIT.write, read };
}
