/**
 * Keeps an undo from hiding other users' work. If one user creates a key or item and then undoes that, the edits that
 * another user has made in it must stay visible.
 *
 * When a document first edits a key or item that another user has created, it also writes true to the item's presence
 * flag, which decides whether the item is visible. This write is called a claim. It supersedes no other user's write,
 * so it acts like a concurrent creation: it wins over an undo, even a concurrent one, but loses to a delete. Earlier
 * releases of the library resolve the flag in the same way.
 */
import { type Actor, Clock } from "../causal/clock.ts";
import type { MovableOp } from "../lists/movable-list.ts";
import type { MvOp } from "../types/mv-store.ts";
import type { RecordOp, RecordState } from "../types/record.ts";
import type { Flag } from "../types/registers.ts";
import { generationOf, inGeneration } from "../types/table.ts";
import { entryEditedBy } from "./container.ts";
import type { Shape } from "./shape.ts";

/**
 * Maximum number of writes, not counting undos, that claims may accumulate in an item's presence flag. Without a limit,
 * every editing session would add a write that stays forever. The item is hidden only if all these writers undo their
 * edits.
 */
const CLAIMS_MAX = 8;

/** The writing actor, and whether an undo history records its updates. */
type Claimant = { readonly actor: Actor; readonly canUndo: boolean };

/**
 * Returns the claims, which are writes to presence flags that keep edited items visible, to apply after `op`. `state`
 * must already contain `op`. Inserting an item into a movable list also gets a claim, but only if the insert can be
 * undone. Otherwise the item's flag stays empty, and other users need not claim it.
 */
export function claimsOf(shape: Shape, state: unknown, op: unknown, claimant: Claimant): unknown[] {
  if (shape.kind === "record") {
    const { field, op: inner } = op as RecordOp;
    const claims = claimsOf(shape.fields.get(field)!, (state as RecordState)[field], inner, claimant);
    return claims.length === 0 ? claims : claims.map((claim) => ({ field, op: claim }));
  }
  if (shape.kind !== "table" && shape.kind !== "movable") return [];
  const edit = op as MovableOp<unknown>;
  const entry = edit.kind === "presence" ? undefined : entryEditedBy(shape, state, edit);
  if (entry === undefined) return [];
  const { actor, canUndo } = claimant;
  const { presence, value } = entry;
  const isUpdate = edit.kind === "update";
  const claims = isUpdate ? claimsOf(shape.inner, value, edit.op, claimant).map((it) => ({ ...edit, op: it })) : [];
  const isInsert = edit.kind === "place" && edit.op.content[0]!.rank === 0;
  if (!(isUpdate ? needsClaim(presence, actor) : isInsert && canUndo)) return claims;
  const supersedes = Clock.of(presence.store.entries.flatMap(({ dot }) => (dot.actor === actor ? [dot] : [])));
  const write = { dot: presence.seen.next(actor), supersedes, value: true };
  return [...claims, inGeneration({ kind: "presence", key: edit.key, op: write }, generationOf(entry))];
}

/**
 * Makes the delete of a key or item supersede only the deleter's own write. It still wins over the creation and the
 * claims of others. Those stay in the flag, so that their writers can withdraw them after the delete is undone.
 */
export function keepingClaims(remove: { readonly op: unknown }): unknown {
  const write = remove.op as MvOp<boolean>;
  const supersedes = Clock.of(write.supersedes.entries.filter(({ actor }) => actor === write.dot.actor));
  return { ...remove, op: { ...write, supersedes } };
}

function needsClaim({ store: { entries } }: Flag, actor: Actor): boolean {
  if (entries.every(({ dot }) => dot.actor === actor)) return false;
  const ordinary = entries.filter(({ fallback }) => fallback === undefined);
  return ordinary.length < CLAIMS_MAX && ordinary.every(({ dot }) => dot.actor !== actor);
}
