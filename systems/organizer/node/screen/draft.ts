/** A text that the user is typing, with its cursor. */
import type { NoteId, Status } from "../../change.ts";
import { NotebookError, type Target, TEXT_LENGTH_MAX } from "../../notebook.ts";
import { clustersOf } from "./cells.ts";

/** What a draft (the text being typed) is for. `version` is the version of the note's text when editing began. */
export type Purpose =
  | { readonly kind: "new"; readonly target: Target; readonly status: Status }
  | { readonly kind: "edit"; readonly id: NoteId; readonly version: number }
  | { readonly kind: "due"; readonly id: NoteId }
  | { readonly kind: "search" };

/**
 * Assumed maximum length of a typed grapheme cluster, in UTF-16 code units. It limits how much text is scanned to find
 * the next character.
 */
const CLUSTER_LENGTH_MAX = 32;

export class Draft {
  purpose: Purpose;
  text: string;
  /** The cursor's offset in `text`, always between two grapheme clusters. */
  cursor: number;

  constructor(purpose: Purpose, text: string = "") {
    this.purpose = purpose;
    this.text = text;
    this.cursor = text.length;
  }

  /** Inserts text at the cursor. Throws NotebookError if the result would be too long for a note. */
  insert(text: string): void {
    if (this.text.length + text.length > TEXT_LENGTH_MAX)
      throw new NotebookError(`A note can have at most ${TEXT_LENGTH_MAX} characters.`);
    this.text = this.text.slice(0, this.cursor) + text + this.text.slice(this.cursor);
    this.cursor += text.length;
  }

  /** Handles a character, or a key that moves the cursor or deletes. */
  press(key: string): void {
    const before = this.text.slice(0, this.cursor);
    const after = this.text.slice(this.cursor);
    const left = this.cursor - (clustersOf(before).at(-1)?.length ?? 0);
    const right = this.cursor + (clustersOf(after.slice(0, CLUSTER_LENGTH_MAX))[0]?.length ?? 0);
    const wordStart = before.trimEnd().search(/(?<!\S)\S*$/);
    const wordEnd = this.cursor + /^\s*\S*/.exec(after)![0].length;
    const end = this.text.length;
    const moves = {
      left,
      right,
      home: 0,
      end,
      "ctrl-a": 0,
      "ctrl-e": end,
      "ctrl-left": wordStart,
      "ctrl-right": wordEnd,
    };
    const cuts = { backspace: left, delete: right, "ctrl-w": wordStart, "ctrl-u": 0, "ctrl-k": end };
    if (key in moves) this.cursor = moves[key as keyof typeof moves];
    else if (key in cuts) {
      const bounds = [cuts[key as keyof typeof cuts], this.cursor];
      this.cursor = Math.min(...bounds);
      this.text = this.text.slice(0, this.cursor) + this.text.slice(Math.max(...bounds));
    } else if (key === "ctrl-n") this.insert("\n");
    else if ([...key].length === 1) this.insert(key);
  }
}
