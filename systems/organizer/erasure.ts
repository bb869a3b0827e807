/**
 * Erases deleted text from the stored changes.
 *
 * A deleted character never becomes visible again, because an undo inserts a new one. Other operations refer only to
 * its identity. So a device can overwrite it with a space without asking other devices, and all still show the same
 * notes. A peer that receives such a change also receives the deletion, later in the same log.
 */
import type { Dot } from "../crdt/causal/clock.ts";
import type { DotRange } from "../crdt/lists/origin-run.ts";
import { encode } from "../kit/shape.ts";
import type { Store, Write } from "../storage/store.ts";
import { CHANGE, type Edit, type NoteId, writerOf } from "./change.ts";
import { type ChangeLog, keyOf } from "./change-log.ts";

/** The key of a marker in the store. The marker exists while the store's old files may still hold erased text. */
const UNFINISHED = "erasure";

/**
 * Overwrites the deleted characters in the log's store, and compacts it so that no file keeps them. The log in memory
 * is unchanged. Rejects with StorageError.
 */
export async function eraseDeletedText(log: ChangeLog, store: Store & { compact(): Promise<void> }): Promise<void> {
  // Save pending changes first, so that a deletion is always durable before the text that it deleted is erased.
  await log.saved();
  const writes = erasuresOf(log);
  if (writes.length > 0) await store.write([...writes, { key: UNFINISHED, value: "1" }], { sync: true });
  else if ((await store.get(UNFINISHED)) === undefined) return;
  await store.compact();
  await store.write([{ key: UNFINISHED, value: null }]);
}

function erasuresOf({ entries }: ChangeLog): Write[] {
  /** The ranges of deleted characters, keyed by the note's id and the actor that inserted those characters. */
  const deleted = new Map<string, DotRange[]>();
  for (const edit of entries.flatMap(({ change }) => change.edits.filter((each) => each.kind === "text")))
    for (const range of edit.ops.flatMap((op) => (op.kind === "delete" ? op.ranges : []))) {
      const key = `${edit.note} ${range.actor}`;
      deleted.set(key, [...(deleted.get(key) ?? []), range]);
    }
  return entries.flatMap(({ change }, index) => {
    let isChanged = false;
    const erased = (note: NoteId, first: Dot, text: string): string => {
      let rest = text;
      for (const { counter, length } of deleted.get(`${note} ${first.actor}`) ?? []) {
        const start = Math.max(0, counter - first.counter);
        const end = Math.min(text.length, counter + length - first.counter);
        if (start < end) rest = rest.slice(0, start).padEnd(end) + rest.slice(end);
      }
      isChanged ||= rest !== text;
      return rest;
    };
    const edits = change.edits.map((edit): Edit => {
      if (edit.kind === "create")
        return { ...edit, text: erased(edit.note, { actor: writerOf(change), counter: 1 }, edit.text) };
      if (edit.kind !== "text") return edit;
      const ops = edit.ops.map((op) =>
        op.kind === "insert" ? { ...op, content: erased(edit.note, op.dot, op.content) } : op,
      );
      return { ...edit, ops };
    });
    return isChanged ? [{ key: keyOf(index), value: encode(CHANGE, { ...change, edits }) }] : [];
  });
}
