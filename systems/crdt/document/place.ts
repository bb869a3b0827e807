/** Where a value lives in a document. A place holds no state, because a rollback replaces the states of fields. */
import type { Actor } from "../causal/clock.ts";
import type { DotContext } from "../causal/dot-context.ts";
import type { Causal } from "../causal/dot-store.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import type { ValueKey } from "../value-codec.ts";
import { CrdtError, violation } from "../violation.ts";
import { tableOf } from "./container.ts";
import type { MapShape, Shape, Writer } from "./shape.ts";

/** The outermost record, and what takes the operations on it. */
export type Root = {
  readonly actor: Actor;
  readonly state: RecordState;
  /** Editors refuse to edit a hidden value, but an undo does so. */
  readonly editsHidden?: boolean;
  emit(op: RecordOp): void;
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

  /** The place of a field, of a key's value, or of an item. */
  at(key: unknown): Place {
    const { shape } = this;
    const inner = shape.kind === "record" ? shape.fields.get(key as string)! : (shape as { inner: Shape }).inner;
    const place = new Place(inner, this.#root, this, key);
    return inner.kind === "causal" ? place.at(undefined) : place;
  }

  /** The state, whose type follows from the shape. An absent value has an empty one. */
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

  /** The context of the causal type around this place. */
  seen(): DotContext {
    return this.shape.kind === "causal" ? this.get<Causal<unknown>>().seen : this.parent!.seen();
  }

  /** Wraps an operation on this value in those of its containers, and applies it. */
  emit(op: unknown): void {
    const parent = this.parent;
    if (parent === null) this.#root.emit(op as RecordOp);
    else if (parent.shape.kind === "causal") parent.emit(op);
    else if (parent.shape.kind === "map") parent.emit(parent.shape.type.update(parent.get(), this.key, () => op));
    else if (parent.shape.kind === "record") parent.emit({ field: this.key, op });
    else if (this.#root.editsHidden || !this.#isHidden()) parent.emit({ kind: "update", key: this.key, op });
    else {
      const message = `${JSON.stringify(this.names())} was deleted. Add or restore it before you edit it.`;
      throw new CrdtError(violation("unknown-member", message));
    }
  }

  /** The fields, keys and ids that lead here. They are the same in every copy of the document. */
  names(): ValueKey[] {
    if (this.parent === null) return [];
    const names = this.parent.names();
    if (this.parent.shape.kind !== "causal") names.push(this.parent.nameOf(this.key));
    return names;
  }

  /** The name of a field, key, member or item of this value. */
  nameOf(key: unknown): ValueKey {
    return "codec" in this.shape ? this.shape.codec.keyOf(key) : (key as string);
  }

  /** The same place under another root. */
  within(root: Place): Place {
    return this.parent === null ? root : new Place(this.shape, root.#root, this.parent.within(root), this.key);
  }

  /** False if a table or a movable list hides this value, or one around it. */
  isShown(): boolean {
    return this.parent === null || (!this.#isHidden() && this.parent.isShown());
  }

  /** The parent must be a map that has this key. */
  removeFromMap(): void {
    const map = this.parent!;
    map.emit((map.shape as MapShape).type.remove(map.get(), this.key));
  }

  /** True for an absent value of a table or a movable list. */
  #isHidden(): boolean {
    const { shape } = this.parent!;
    if (shape.kind !== "table" && shape.kind !== "movable") return false;
    return shape.type.get(this.parent!.get<never>(), this.key as string) === undefined;
  }
}
