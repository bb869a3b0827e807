/**
 * A model of a user interface that follows the board through patches alone. It tracks the board's value, the ids of its
 * cards and some cursors, so that they can be compared with the document.
 */
import type { CursorSide, Patch, SplicePatch } from "../../systems/crdt/index.ts";
import type { Board } from "./board-edits.ts";
import { applyPatch, difference, isSame } from "./plain-copy.ts";

/**
 * The expected position of a text cursor. While the cursor's character exists (`isLive`), `low` and `high` are that
 * character's index, or -1 or the length at an end of the text. After it is deleted they only bound the cursor, because
 * patches do not say on which side of a deleted character an insert lies.
 */
type Cursor = { readonly bytes: Uint8Array; readonly offset: number; isLive: boolean; low: number; high: number };

export class BoardView {
  readonly #board: Board;
  readonly #copy: object;
  readonly #ids: string[];
  readonly #cursors: Cursor[] = [];
  #patchError: string | null = null;

  constructor(board: Board) {
    this.#board = board;
    this.#copy = board.read();
    this.#ids = board.fields.cards.ids();
    board.observe(({ patches }) => {
      try {
        for (const patch of patches) this.#apply(patch);
      } catch (error) {
        this.#patchError ??= (error as Error).message;
      }
    });
  }

  /**
   * Creates and tracks a cursor in the title, and returns its encoding. Do not call this from a listener, because
   * patches may still be queued then.
   */
  addCursor(position: number, side: CursorSide): Uint8Array {
    const bytes = this.#board.fields.title.cursorAt(position, side);
    const offset = side === "after" ? 1 : 0;
    this.#cursors.push({ bytes, offset, isLive: true, low: position - offset, high: position - offset });
    return bytes;
  }

  /**
   * Describes how the copy built from patches differs from `value`, the board's actual value. Returns null if they are
   * equal.
   */
  wrongValue(value: object): string | null {
    const actual = [this.#ids, this.#copy];
    const expected = [this.#board.fields.cards.ids(), value];
    if (this.#patchError !== null || isSame(actual, expected)) return this.#patchError;
    return `the patches gave ${difference(actual, expected)}`;
  }

  /**
   * Describes a cursor whose position in the document differs from the position implied by the patches. Returns null if
   * all cursors agree.
   */
  wrongCursor(): string | null {
    for (const { bytes, offset, isLive, low, high } of this.#cursors) {
      const position = this.#board.fields.title.positionOf(bytes);
      // In format 2, the cursor of a deleted character moves to a copy that an undo makes. The copy is always further
      // right, but may be behind characters that the undo's node had not seen.
      const end = this.#board.format === 1 ? high : this.#board.fields.title.length;
      const [min, max] = isLive ? [low + offset, low + offset] : [low, end];
      if (position === null || position < min || position > max)
        return `a cursor is at ${position}, but the patches put it at ${min === max ? min : `${min} to ${max}`}`;
    }
    return null;
  }

  #apply(patch: Patch): void {
    applyPatch(this.#copy, patch);
    const [field, position] = patch.path;
    if (field === "title") for (const cursor of this.#cursors) shift(cursor, patch as SplicePatch);
    if (field !== "cards") return;
    if (position !== undefined) {
      const expected = this.#ids[position as number];
      if (patch.ids?.[0] !== expected) throw new RangeError(`a patch of the card ${expected} has the ids ${patch.ids}`);
    } else if ("from" in patch) this.#ids.splice(patch.to, 0, ...this.#ids.splice(patch.from, 1));
    else if ("position" in patch) this.#ids.splice(patch.position, patch.deleteCount, ...patch.insertedIds!);
  }
}

function shift(cursor: Cursor, { position, deleteCount, insert }: SplicePatch): void {
  const end = position + deleteCount;
  const growth = insert.length - deleteCount;
  if (cursor.isLive && cursor.low >= position && cursor.low < end) cursor.isLive = false;
  if (cursor.low > end || (cursor.isLive && cursor.low === end)) cursor.low += growth;
  else if (cursor.low > position) cursor.low = position;
  if (cursor.high >= position) cursor.high = Math.max(cursor.high, end) + growth;
}
