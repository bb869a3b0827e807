/**
 * A `Place` is the path to a value in a document. It looks up the value's state on each access, because a rollback
 * replaces the state objects of fields.
 */
import type { Actor, Clock } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal } from "../causal/dot-store.ts";
import type { MovableList } from "../lists/movable-state.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { generationOf, inGeneration } from "../types/table.ts";
import type { ValueKey } from "../value-codec.ts";
import { CrdtError, violation } from "../violation.ts";
import { tableOf } from "./container.ts";
import type { MapShape, Shape, Writer } from "./shape.ts";

/**
 * The root of a tree of places: the writing actor, the state of the outermost record, and the function that applies
 * operations to it.
 */
export type Root = {
  readonly actor: Actor;
  readonly state: RecordState;
  /**
   * If true, values that a table or movable list hides may be edited. Undo needs this, while ordinary editors refuse
   * such edits.
   */
  readonly editsHidden: boolean;
  emit(op: RecordOp, isDecoded: boolean): void;
};

export class Place implements Writer {
  readonly shape: Shape;
  readonly parent: Place | null;
  /** The field, key or id under which the parent holds this value. */
  readonly key: unknown;
  readonly #root: Root;

  constructor(shape: Shape, root: Root, parent: Place | null = null, key?: unknown) {
    this.shape = shape;
    this.#root = root;
    this.parent = parent;
    this.key = key;
  }

  get actor(): Actor {
    return this.#root.actor;
  }

  /** Returns the child place for a record's field, a map's or table's key, or a movable list's item id. */
  at(key: unknown): Place {
    const { shape } = this;
    const inner = shape.kind === "record" ? shape.fields.get(key as string)! : (shape as { inner: Shape }).inner;
    const place = new Place(inner, this.#root, this, key);
    return inner.kind === "causal" ? place.at(undefined) : place;
  }

  /**
   * Returns the CRDT state of this value, whose type `S` is determined by `shape`. Returns an empty state if the value
   * is absent.
   */
  get<S>(): S {
    if (this.parent === null) return this.#root.state as S;
    const { shape } = this.parent;
    if (shape.kind === "causal") return this.parent.get<Causal<S>>().store;
    if (shape.kind === "map")
      return (shape.type.get(this.parent.get(), this.key) ?? shape.type.store.nested!.create()) as S;
    if (shape.kind === "table" || shape.kind === "movable")
      return (tableOf(this.parent.get()).get(this.parent.nameOf(this.key))?.value ?? shape.type.inner.create()) as S;
    return this.parent.get<RecordState>()[this.key as string] as S;
  }

  /** Returns the causal context of the nearest enclosing causal type, which its nested stores share. */
  seen(): DotContext {
    return this.shape.kind === "causal" ? this.get<Causal<unknown>>().seen : this.parent!.seen();
  }

  /**
   * Applies an operation to this value, by wrapping it in an operation for each enclosing container up to the root. The
   * operation is normally validated by encoding and decoding it. `isDecoded` skips that, for an operation whose content
   * was all read from a state.
   */
  emit(op: unknown, isDecoded: boolean = false): void {
    const parent = this.parent;
    if (parent === null) this.#root.emit(op as RecordOp, isDecoded);
    else if (parent.shape.kind === "causal") parent.emit(op);
    else if (parent.shape.kind === "map") parent.emit(parent.shape.type.update(parent.get(), this.key, () => op));
    else if (parent.shape.kind === "record") parent.emit({ field: this.key, op }, isDecoded);
    else if (this.#root.editsHidden || !this.isHidden()) {
      const generation = generationOf(tableOf(parent.get()).get(parent.nameOf(this.key)));
      parent.emit(inGeneration({ kind: "update", key: this.key, op }, generation), isDecoded);
    } else {
      const message = `${JSON.stringify(this.names())} was deleted. Add or restore it before you edit it.`;
      throw new CrdtError(violation("unknown-member", message));
    }
  }

  /**
   * Returns the path to this value as fields, keys and item ids. The path is the same in every copy of the document.
   */
  names(): ValueKey[] {
    if (this.parent === null) return [];
    const names = this.parent.names();
    if (this.parent.shape.kind !== "causal") names.push(this.parent.nameOf(this.key));
    return names;
  }

  /**
   * Returns the canonical form of a child's key: the codec's key for a map, table or set, and the field name or item id
   * otherwise.
   */
  nameOf(key: unknown): ValueKey {
    return "codec" in this.shape ? this.shape.codec.keyOf(key) : (key as string);
  }

  /** Returns the place with the same path under `root`. */
  within(root: Place): Place {
    return this.parent === null ? root : new Place(this.shape, root.#root, this.parent.within(root), this.key);
  }

  /** True unless this value, or a value that encloses it, is absent from its table or movable list. */
  isShown(): boolean {
    return this.parent === null || (!this.isHidden() && this.parent.isShown());
  }

  /**
   * Removes this value's key from the parent, which must be a map that contains the key. If `clock` is given, it removes
   * only the updates that the clock covers.
   */
  removeFromMap(clock?: Clock): void {
    const map = this.parent!;
    const op = (map.shape as MapShape).type.remove(map.get(), this.key);
    map.emit(clock === undefined ? op : { ...op, clock });
  }

  /** True if the parent is a table or a movable list in which this value is deleted or was never added. */
  isHidden(): boolean {
    const { shape } = this.parent!;
    if (shape.kind === "movable") return !this.parent!.get<MovableList<unknown>>().has(this.key as string);
    return shape.kind === "table" && shape.type.get(this.parent!.get(), this.key) === undefined;
  }
}
