/** Tables and movable lists hold many values of one type, into which a document's schema descends. */
import { type CrdtType, TYPE_TAG } from "../crdt.ts";
import { type MovableListType, movableList } from "../lists/movable-list.ts";
import type { MovableList } from "../lists/movable-state.ts";
import { type CrdtTable, crdtTable, type TableType } from "../types/table.ts";

type AnyType = CrdtType<unknown, unknown>;
export type Container = TableType<unknown, AnyType> | MovableListType<AnyType>;
export type AnyTable = CrdtTable<unknown, unknown>;

export function isContainer(type: AnyType): type is Container {
  const tag = type?.signature?.[0];
  return (tag === TYPE_TAG.table || tag === TYPE_TAG.movableList) && "inner" in type;
}

/** The same container for values of another type. */
export function withInner(type: Container, inner: AnyType): Container {
  if (inner === type.inner) return type;
  return "codec" in type ? crdtTable(type.codec, inner) : movableList(inner);
}

/** The entries in the state of a container, including the hidden ones. */
export function tableOf(state: unknown): AnyTable {
  return state instanceof Map ? state : (state as MovableList<unknown>).table;
}
