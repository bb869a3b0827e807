/**
 * Copy-on-write for a document's draft state. At first, and after a load or a rollback, the draft shares its parts with
 * the committed state. A part is copied when it is first changed, so neither a load nor a rollback copies the whole
 * document.
 */
import type { Causal, DotStore } from "../causal/dot-store.ts";
import { type CrdtType, copyState } from "../crdt.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import { MovableList } from "../lists/movable-state.ts";
import { OriginList } from "../lists/origin-list.ts";
import { isRecord, type RecordOp, type RecordState } from "../types/record.ts";
import { disableWinsFlag, type Flag } from "../types/registers.ts";
import { generationOf, isErasure, type TableOp } from "../types/table.ts";
import type { ValueKey } from "../value-codec.ts";
import { type Container, isContainer, tableOf } from "./container.ts";
import { lazyCopyOf } from "./lazy-copy.ts";
import { isKeyedStore, unshareCausal } from "./unshare-store.ts";

type AnyType = CrdtType<unknown, unknown> & { readonly store?: DotStore<unknown, unknown> };
type AnyCausal = Causal<unknown>;
/**
 * Copies those parts of the draft's `value` that are about to change and are still the same objects as in `committed`.
 */
type Unshare = (value: unknown, committed: unknown) => unknown;

/**
 * Prepares the draft for `op`: copies the parts that `op` changes if `committed` shares them. Returns the new draft.
 */
export function unshare(type: AnyType, draft: unknown, committed: unknown, op: unknown): unknown {
  if (isRecord(type)) {
    const own = (draft === committed ? { ...(draft as RecordState) } : draft) as RecordState;
    const { field, op: inner } = op as RecordOp;
    own[field] = unshare(type.fields[field]!, own[field], (committed as RecordState)[field], inner);
    return own;
  }
  if (isKeyedStore(type.store)) return unshareCausal(type.store, draft as AnyCausal, committed as AnyCausal, { op });
  if (!isContainer(type)) return unshareWhole(type, draft, committed);
  const edit = op as TableOp<unknown, unknown>;
  const own = unshareContainer(draft, committed);
  const ofValue: Unshare = (value, other) =>
    edit.kind === "update" ? unshare(type.inner, value, other, edit.op) : value;
  unshareEntry(own, committed, idOf(type, edit.key), edit.kind === "presence", ofValue);
  return own;
}

/** True if the part that `op` changes is the same object in the draft and in `committed`. */
export function isShared(type: AnyType, draft: unknown, committed: unknown, op: unknown): boolean {
  if (draft === committed) return true;
  if (isRecord(type)) {
    const { field, op: inner } = op as RecordOp;
    return isShared(type.fields[field]!, (draft as RecordState)[field], (committed as RecordState)[field], inner);
  }
  const edit = op as TableOp<unknown, unknown>;
  if (!isContainer(type) || edit.kind !== "update") return false;
  const id = idOf(type, edit.key);
  const [entry, other] = [tableOf(draft).get(id), tableOf(committed).get(id)];
  if (entry === undefined || other === undefined || generationOf(entry) !== generationOf(edit)) return false;
  return isShared(type.inner, entry.value, other.value, edit.op);
}

/** Like `unshare`, for the parts that a merge of the whole or partial state `theirs` can change. */
export function unshareMerged(type: AnyType, draft: unknown, committed: unknown, theirs: unknown): unknown {
  if (isRecord(type)) {
    const own = (draft === committed ? { ...(draft as RecordState) } : draft) as RecordState;
    for (const [field, inner] of Object.entries(type.fields)) {
      const part = (theirs as RecordState)[field];
      if (part !== undefined) own[field] = unshareMerged(inner, own[field], (committed as RecordState)[field], part);
    }
    return own;
  }
  if (isKeyedStore(type.store)) {
    const { store, seen } = theirs as AnyCausal;
    return unshareCausal(type.store, draft as AnyCausal, committed as AnyCausal, { theirs: store, dots: seen });
  }
  if (!isContainer(type)) return unshareWhole(type, draft, committed);
  const own = unshareContainer(draft, committed);
  for (const [id, { value: part }] of tableOf(theirs))
    unshareEntry(own, committed, id, true, (value, other) => unshareMerged(type.inner, value, other, part));
  return own;
}

function unshareWhole(type: AnyType, draft: unknown, committed: unknown): unknown {
  if (draft !== committed) return draft;
  // Copy an `OriginList` directly, because `copyState` merges, which would search for the position of every run again.
  return draft instanceof OriginList ? draft.copy() : copyState(type, draft);
}

/**
 * Rolls back `op`, by sharing the part of the draft that it changed with `committed` again. This also rolls back other
 * operations on that part. Returns the new draft.
 */
export function reshare(type: AnyType, draft: unknown, committed: unknown, op: unknown): unknown {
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

/** Copies a shared table or movable list. The copy still shares its entries. */
function unshareContainer(draft: unknown, committed: unknown): unknown {
  if (draft !== committed) return draft;
  const table = lazyCopyOf(tableOf(draft));
  return draft instanceof MovableList ? new MovableList(draft.slots.copy(), table as typeof draft.table) : table;
}

function unshareEntry(own: unknown, committed: unknown, id: ValueKey, withPresence: boolean, ofValue: Unshare): void {
  const entry = tableOf(own).get(id);
  const other = tableOf(committed).get(id);
  if (entry === undefined || other === undefined) return;
  const presence = withPresence
    ? (unshareWhole(disableWinsFlag, entry.presence, other.presence) as Flag)
    : entry.presence;
  const value = ofValue(entry.value, other.value);
  if (presence !== entry.presence || value !== entry.value) tableOf(own).set(id, { ...entry, presence, value });
}
