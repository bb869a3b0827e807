/**
 * Copy-on-write for a document's draft state. After a load or a rollback, the draft shares its parts with the committed
 * state. A part is copied when it is first changed, so neither a load nor a rollback copies the whole document.
 */
import { type CrdtType, copyState } from "../crdt.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import { MovableList } from "../lists/movable-state.ts";
import { OriginList } from "../lists/origin-list.ts";
import { isRecord, type RecordOp, type RecordState } from "../types/record.ts";
import { disableWinsFlag } from "../types/registers.ts";
import { generationOf, isErasure, type TableOp } from "../types/table.ts";
import type { ValueKey } from "../value-codec.ts";
import { type Container, isContainer, tableOf } from "./container.ts";

/**
 * Returns the draft, or a copy of it, in which no part that `op` changes is shared with `committed`. If `op` is null,
 * no part at all is shared.
 */
export function unshare(type: CrdtType<unknown, unknown>, draft: unknown, committed: unknown, op: unknown): unknown {
  if (isRecord(type)) {
    const own = (draft === committed ? { ...(draft as RecordState) } : draft) as RecordState;
    const edit = op as RecordOp | null;
    for (const field of edit === null ? Object.keys(own) : [edit.field])
      own[field] = unshare(
        type.fields[field]!,
        own[field],
        (committed as RecordState)[field],
        edit === null ? null : edit.op,
      );
    return own;
  }
  if (isContainer(type)) return unshareEntries(type, draft, committed, op as TableOp<unknown, unknown> | null);
  if (draft !== committed) return draft;
  // Copy an `OriginList` directly, because `copyState` merges, which would search for the position of every run again.
  return draft instanceof OriginList ? draft.copy() : copyState(type, draft);
}

/**
 * Rolls back `op`, by sharing the part of the draft that it changed with `committed` again. This also rolls back other
 * operations on that part. Returns the new draft.
 */
export function reshare(type: CrdtType<unknown, unknown>, draft: unknown, committed: unknown, op: unknown): unknown {
  if (draft === committed) return draft;
  if (isRecord(type)) {
    const { field, op: inner } = op as RecordOp;
    const own = draft as RecordState;
    own[field] = reshare(type.fields[field]!, own[field], (committed as RecordState)[field], inner);
    return own;
  }
  if (!isContainer(type)) return committed;
  const edit = op as MovableOp<unknown>;
  const id = idOf(type, edit.key);
  const table = tableOf(draft);
  const entry = table.get(id);
  const other = tableOf(committed).get(id);
  const list = draft instanceof MovableList ? draft : null;
  const hasOtherSlots = edit.kind === "place" || isErasure(edit) || entry === undefined || other === undefined;
  if (list !== null && hasOtherSlots) return committed;
  if (other === undefined) table.delete(id);
  else if (edit.kind === "update" && generationOf(entry) === generationOf(other))
    table.set(id, { ...entry!, value: reshare(type.inner, entry!.value, other.value, edit.op) });
  else table.set(id, other);
  if (edit.kind === "presence") list?.refresh(edit.key);
  return draft;
}

function idOf(type: Container, key: unknown): ValueKey {
  return "codec" in type ? type.codec.keyOf(key) : (key as string);
}

function unshareEntries(
  type: Container,
  draft: unknown,
  committed: unknown,
  op: TableOp<unknown, unknown> | null,
): unknown {
  const table = draft === committed ? new Map(tableOf(draft)) : tableOf(draft);
  const ids = op === null ? table.keys() : [idOf(type, op.key)];
  for (const id of ids) {
    const entry = table.get(id);
    const other = tableOf(committed).get(id);
    if (entry === undefined || other === undefined) continue;
    let { presence, value } = entry;
    if (op === null || op.kind === "presence")
      presence = unshare(disableWinsFlag, presence, other.presence, null) as typeof presence;
    if (op === null || op.kind === "update")
      value = unshare(type.inner, value, other.value, op === null ? null : op.op);
    if (presence !== entry.presence || value !== entry.value) table.set(id, { ...entry, presence, value });
  }
  if (draft !== committed) return draft;
  return draft instanceof MovableList ? new MovableList(draft.slots.copy(), table as typeof draft.table) : table;
}
