/**
 * Helpers for containers, which are tables and movable lists. A container holds many values of one inner type, and a
 * document's schema includes that type.
 */
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { type MovableListType, movableList } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import { type CrdtTable, crdtTable, generationOf, type TableEntry, type TableType } from "../types/table.ts";
import type { MovableShape, TableShape } from "./shape.ts";

type AnyType = CrdtType<unknown, unknown>;
export type Container = TableType<unknown, AnyType> | MovableListType<AnyType>;
export type AnyTable = CrdtTable<unknown, unknown>;

export function isContainer(type: AnyType): type is Container {
  const tag = type?.signature?.[0];
  return (tag === TYPE_TAG.table || tag === TYPE_TAG.movableList) && "inner" in type;
}

/** Returns a container type of the same kind and key codec as `type`, whose values have the type `inner`. */
export function withInner(type: Container, inner: AnyType): Container {
  if (inner === type.inner) return type;
  return "codec" in type ? crdtTable(type.codec, inner) : movableList(inner);
}

/** Returns the entries of a table's or movable list's state, including the hidden (deleted) entries. */
export function tableOf(state: unknown): AnyTable {
  return state instanceof Map ? state : (state as MovableList<unknown>).table;
}

/**
 * Returns the entry that an operation edits. Returns undefined if the key is unknown, or if the operation belongs to
 * another generation of the key. Erasing a key starts a new generation.
 */
export function entryEditedBy(
  shape: TableShape | MovableShape,
  state: unknown,
  op: { readonly key: unknown; readonly generation?: number },
): TableEntry<unknown, unknown> | undefined {
  const entry = tableOf(state).get(shape.kind === "table" ? shape.codec.keyOf(op.key) : (op.key as string));
  return generationOf(entry) === generationOf(op) ? entry : undefined;
}
