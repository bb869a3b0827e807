/**
 * Keeps deleted content from being sent to peers. An operation contains what it wrote, and a removal contains the key
 * or member that it removed. Once that content is deleted, overwritten or erased, peers get a partial state instead of
 * the operations, because a state has no deleted content.
 */
import type { Causal } from "../causal/dot-store.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import type { OriginList } from "../lists/origin-list.ts";
import type { LwwOp, LwwRegister } from "../types/lww-register.ts";
import { findWrite, type MvOp, type MvStore } from "../types/mv-store.ts";
import type { MapOp } from "../types/or-map.ts";
import type { OrSetOp, OrSetStore } from "../types/or-set.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import { entryEditedBy } from "./container.ts";
import type { AnyMap, ListOp, ListShape, ListState, Shape } from "./shape.ts";

/**
 * True if one of `ops` contains content that `state` no longer has. All of `ops` must have been applied to `state`.
 * `hasOthers` says that further operations are sent with them.
 */
export function hasDeletedContent(
  shape: Shape,
  state: RecordState,
  ops: readonly RecordOp[],
  hasOthers: boolean = false,
): boolean {
  return ops.some((op) => !isKept(shape, state, op, ops.length === 1 && !hasOthers));
}

/** True if `state` still has all the content of `op`. `isAlone` says that no other operation is sent with it. */
function isKept(shape: Shape, state: unknown, op: unknown, isAlone: boolean): boolean {
  switch (shape.kind) {
    case "record": {
      const { field, op: inner } = op as RecordOp;
      return isKept(shape.fields.get(field)!, (state as RecordState)[field], inner, isAlone);
    }
    case "causal":
      return isKept(shape.inner, (state as Causal<unknown>).store, op, isAlone);
    case "table":
    case "movable": {
      const edit = op as MovableOp<unknown>;
      if (edit.kind !== "update") return true;
      const entry = entryEditedBy(shape, state, edit);
      return entry !== undefined && isKept(shape.inner, entry.value, edit.op, isAlone);
    }
    case "map": {
      const edit = op as MapOp<unknown, unknown>;
      const get = (key: unknown): unknown => shape.type.get(state as AnyMap, key);
      if (edit.kind === "remove") return edit.keys.every((key) => get(key) !== undefined);
      const value = get(edit.key);
      return value !== undefined && (edit.kind === "touch" || isKept(shape.inner, value, edit.op, isAlone));
    }
    case "set": {
      const edit = op as OrSetOp<unknown>;
      const members = edit.kind === "add" ? [edit.value] : edit.values;
      return members.every((member) => shape.type.has(state as OrSetStore<unknown>, member));
    }
    case "list":
      // The operations of a user-defined list cannot be inspected. Its content therefore counts as kept only if no
      // other operation, which might have deleted it, is sent along.
      return shape.family === "opaque" ? isAlone : isInsertKept(shape, state as ListState, op as ListOp);
    case "counter":
      return !shape.hasEntries || isWriteKept(state, op);
    case "register": {
      if (shape.readAll !== null) return isWriteKept(state, op);
      const { current } = state as LwwRegister<unknown>;
      return current?.timeUs === (op as LwwOp<unknown>).timeUs && current.actor === (op as LwwOp<unknown>).actor;
    }
  }
}

function isWriteKept(store: unknown, op: unknown): boolean {
  return findWrite((store as MvStore<unknown>).entries, (op as MvOp<unknown>).dot) !== undefined;
}

function isInsertKept({ family }: ListShape, list: ListState, op: ListOp): boolean {
  if (op.kind !== "insert") return true;
  const { actor, counter } = op.dot;
  const { length } = op.content;
  if (family === "origin")
    return (list as OriginList<unknown>).deleted.within(actor, counter, counter + length - 1).length === 0;
  return list.spansOf({ actor, counter, length }).reduce((sum, span) => sum + span.length, 0) === length;
}
