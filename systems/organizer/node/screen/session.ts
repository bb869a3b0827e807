/** The state of the organizer's screen: the view, the selection and the text being typed. It does no terminal I/O. */
import type { NoteId } from "../../change.ts";
import { type Notebook, NotebookError } from "../../notebook.ts";
import { type Note, type Outline, ROOT, TRASH } from "../../outline.ts";
import type { Sync } from "../../sync.ts";
import { DAY_NOTATION, dateOf, dayOf, readDay } from "../days.ts";
import { withDates, withTag } from "../tags.ts";
import type { Draft } from "./draft.ts";
import type { Folds } from "./folds.ts";
import { type Row, rowsOf, type View } from "./rows.ts";

export class Session {
  readonly notebook: Notebook;
  readonly outline: Outline;
  readonly folds: Folds;
  readonly sync: Sync | null;
  /** Called when the screen needs redrawing for a reason other than a key press. */
  onChange: () => void = () => {};
  view: View = "outline";
  focus: NoteId = ROOT;
  search = "";
  draft: Draft | null = null;
  /** The note that the user has marked as the subject of the next move or link, or null. */
  marked: NoteId | null = null;
  /** A message that the footer shows until the next key press. Empty if there is none. */
  message = "";
  /** The scroll position of the help screen, or null while the help is closed. */
  helpTop: number | null = null;
  /** The index of the first row that is visible on the screen. */
  top = 0;
  /** The number of rows that fit on the screen. */
  pageRows = 1;
  isQuitting = false;
  #rows: readonly Row[] = [];
  #rowsKey = "";
  #index = 0;
  #changedInTrash = { version: -1, count: 0 };

  constructor(notebook: Notebook, folds: Folds, sync: Sync | null) {
    this.notebook = notebook;
    this.outline = notebook.outline;
    this.folds = folds;
    this.sync = sync;
    for (const source of [notebook.log, sync]) source?.listeners.add(() => this.onChange());
  }

  get today(): number {
    return dayOf(this.notebook.nowMs());
  }

  /**
   * The rows of the current view, recomputed when needed. The selection then follows its note, or keeps its index if
   * that note is gone.
   */
  get rows(): readonly Row[] {
    if (!this.outline.isPresent(this.focus)) this.focus = ROOT;
    const { view, focus, search, today } = this;
    const key = [this.notebook.log.entries.length, this.folds.version, view, focus, today, search].join();
    if (key !== this.#rowsKey) {
      const before = this.#rows[this.#index];
      this.#rows = rowsOf(this.outline, this.folds, { view, focus, search, today });
      this.#rowsKey = key;
      const same = this.#rows.findIndex(({ note, query }) => note && note === before?.note && query === before.query);
      this.#settle(same < 0 ? this.#index : same, -1);
    }
    return this.#rows;
  }

  get index(): number {
    return this.rows.length === 0 ? 0 : this.#index;
  }

  get selected(): Note | undefined {
    return this.rows[this.index]?.note;
  }

  /** The number of deleted notes that have changed since their deletion. */
  get changedInTrash(): number {
    const version = this.notebook.log.entries.length;
    if (this.#changedInTrash.version !== version) {
      const changed = this.outline.childrenOf(TRASH).filter(({ id }) => this.outline.isChangedInTrash(id));
      this.#changedInTrash = { version, count: changed.length };
    }
    return this.#changedInTrash.count;
  }

  /** Selects the row at `index`. If that row has no note, selects the nearest note in `direction`. */
  select(index: number, direction: 1 | -1 = 1): void {
    if (this.rows.length > 0) this.#settle(index, direction);
  }

  /** Selects a note at its position in the tree, changing the view and focus and expanding its ancestors as needed. */
  reveal(id: NoteId): void {
    const above = this.outline.lineageOf(id).slice(1);
    if (!this.outline.isPresent(id)) this.view = "trash";
    else if (this.view !== "map") this.view = "outline";
    if (this.view !== "trash" && !above.includes(this.focus)) this.focus = ROOT;
    for (const ancestor of above) this.folds.set(ancestor, false);
    this.select(this.rows.findIndex(({ note, query }) => note?.id === id && query === undefined));
  }

  report(message: string): void {
    this.message = message;
    this.onChange();
  }

  /**
   * Applies and closes the text being typed. Returns the id of the note that this added, or null. If it throws, the
   * draft stays open.
   */
  finishDraft(): NoteId | null {
    if (this.draft === null) return null;
    const { purpose } = this.draft;
    const text = withDates(this.draft.text, this.today);
    let added: NoteId | null = null;
    if (purpose.kind === "edit") this.notebook.edit(purpose.id, text, purpose.version);
    else if (purpose.kind === "due") this.#setDue(purpose.id, text.trim().toLowerCase());
    else if (purpose.kind === "new" && text.trim() !== "") {
      added = this.notebook.add([{ text, status: purpose.status }], purpose.target)[0]!;
      this.reveal(added);
    }
    this.draft = null;
    return added;
  }

  /**
   * Sets a note's priority or due date tag, or removes it if `value` is null. Setting a tag turns a plain note into an
   * open task.
   */
  setTaskTag(id: NoteId, name: "prio" | "due", value: string | null): void {
    const note = this.outline.get(id)!;
    this.notebook.edit(id, withTag(note.text, name, value));
    if (value !== null && note.status === "note") this.notebook.setStatus(id, "open");
  }

  #setDue(id: NoteId, text: string): void {
    const day = readDay(text, this.today, 1);
    if (day === null && text !== "") throw new NotebookError(`Expected ${DAY_NOTATION}.`);
    this.setTaskTag(id, "due", day === null ? null : dateOf(day));
  }

  #settle(wanted: number, direction: 1 | -1): void {
    const rows = this.#rows;
    let index = Math.max(0, Math.min(rows.length - 1, wanted));
    while (rows[index]?.note === undefined && rows[index + direction] !== undefined) index += direction;
    while (rows[index]?.note === undefined && index > 0) index -= 1;
    this.#index = index;
  }
}
