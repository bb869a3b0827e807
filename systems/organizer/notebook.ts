/** The editing operations on notes. Each call makes one change, which is applied, saved and synced atomically. */
import type { Host } from "../../sim/host.ts";
import { encode } from "../kit/shape.ts";
import type { Store } from "../storage/store.ts";
import {
  CHANGE,
  CHANGE_BYTES_MAX,
  type Edit,
  ID_ALPHABET,
  ID_LENGTH,
  ID_PATTERN,
  type NoteId,
  type Status,
  type TreeEdit,
  writerOf,
} from "./change.ts";
import { ChangeLog } from "./change-log.ts";
import { type Note, type Outline, ROOT } from "./outline.ts";
import { type Position, positionBetween } from "./position.ts";
import { opsToward } from "./text.ts";

export type NotebookHost = Pick<Host, "random" | "clock">;

/**
 * A note to add. A list of new notes is in depth-first order, and each note is at most one level deeper than the
 * previous.
 */
export type NewNote = {
  readonly text: string;
  /** Nesting level below the target's parent. Default: 0. */
  readonly depth?: number;
  /** Whether this is a plain note, an open task or a completed task. Default: "note". */
  readonly status?: Status;
  /** Creation time, in milliseconds since 1970. Default: now. */
  readonly createdMs?: number;
  /**
   * The id that other notes in the same list use to link to this note. The note gets a new id, and those links are
   * rewritten.
   */
  readonly id?: NoteId;
};

/**
 * A place among the children of `parent`: after the sibling `after`, first if `after` is null, or last if it is
 * omitted.
 */
export type Target = { readonly parent: NoteId; readonly after?: NoteId | null | undefined };

/**
 * Thrown when a notebook call is rejected, in which case nothing has changed. The message is meant for the end user.
 */
export class NotebookError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "NotebookError";
  }
}

export const TEXT_LENGTH_MAX = 10_000;
export const DEPTH_MAX = 100;
export const ADDED_COUNT_MAX = 100_000;
const UNDO_COUNT_MAX = 1_000;
const SALT_MAX = 2_000_000;
const LINK = new RegExp(`\\[\\[(${ID_PATTERN})\\]\\]`, "g");

/**
 * Edits the notes of one device. Methods throw NotebookError for an invalid argument, and StorageError once the disk
 * has failed.
 */
export class Notebook {
  readonly log: ChangeLog;
  readonly outline: Outline;
  readonly #host: NotebookHost;
  readonly #actor: string;
  readonly #salt: number;
  #positionCount = 0;
  /**
   * The undo stack. Each `edits` function computes the edits that reverse one call, from the outline at the time of the
   * undo.
   */
  readonly #undos: { readonly note: NoteId; readonly edits: () => Edit[] }[] = [];

  private constructor(host: NotebookHost, log: ChangeLog) {
    this.log = log;
    this.outline = log.outline;
    this.#host = host;
    this.#actor = this.#randomName(ID_LENGTH + 2);
    this.#salt = host.random.between(1, SALT_MAX);
  }

  /** Loads the notes from a store. The caller must close the store. Rejects with StorageError. */
  static async load(host: NotebookHost, store: Store): Promise<Notebook> {
    return new Notebook(host, await ChangeLog.load(store));
  }

  /** Adds notes, and returns their ids. */
  add(notes: readonly NewNote[], target: Target = { parent: ROOT }): NoteId[] {
    if (notes.length > ADDED_COUNT_MAX) refuse(`At most ${ADDED_COUNT_MAX} notes can be added at once.`);
    const [low, high] = this.#gapAt(target);
    const depthMax = DEPTH_MAX - this.outline.lineageOf(target.parent).length;
    const ids = notes.map(() => this.#randomName(ID_LENGTH));
    const renamed = new Map(notes.map(({ id }, i) => [id, ids[i]!]));
    /** The most recently added note at each depth: the ancestors and previous sibling of the next note. */
    const path: { readonly note: NoteId; readonly position: Position }[] = [];
    const edits = notes.map(({ text: given, depth = 0, status = "note", createdMs = this.nowMs() }, i): Edit => {
      if (!Number.isInteger(depth) || depth < 0 || depth > path.length) refuse(`Note ${i + 1} has no parent.`);
      if (depth >= depthMax) refuse(`Notes can be nested at most ${DEPTH_MAX} deep.`);
      checkLength(given, 0);
      const text = given.replace(LINK, (_, id: NoteId) => `[[${renamed.get(id) ?? id}]]`);
      const before = path[depth]?.position ?? (depth === 0 ? low : undefined);
      const place = { note: ids[i]!, position: this.#between(before, depth === 0 ? high : undefined) };
      path.splice(depth, path.length, place);
      return { kind: "create", ...place, parent: path[depth - 1]?.note ?? target.parent, text, status, createdMs };
    });
    const tops = ids.filter((_, i) => (notes[i]!.depth ?? 0) === 0);
    this.#commit(edits, () => tops.filter((id) => this.outline.isPresent(id)).map((id) => this.#deletion(id)));
    return ids;
  }

  /**
   * Replaces a note's text. `version` is the note's `ops.length` when the user began to edit, and edits that arrived
   * since then are merged in. Default: the current version.
   */
  edit(id: NoteId, text: string, version?: number): void {
    const note = this.#note(id);
    const before = note.text;
    checkLength(text, before.length);
    // If the text still equals the result of this edit, any later edits were undone by new operations, so base the undo
    // on the current version.
    const undo = (): Edit[] => this.#rewriting(note, before, note.text === after.text ? undefined : after.version);
    this.#commit(this.#rewriting(note, text, version), undo);
    const after = { text: note.text, version: note.ops.length };
  }

  setStatus(id: NoteId, status: Status): void {
    const before = this.#note(id).status;
    if (status !== before)
      this.#commit([{ kind: "status", note: id, status }], () => [{ kind: "status", note: id, status: before }]);
  }

  move(id: NoteId, target: Target): void {
    const { parent } = target;
    const lineage = this.outline.lineageOf(parent);
    if (lineage.includes(this.#note(id).id)) refuse("A note cannot move into its own subtree.");
    const height = this.outline.walk(id).reduce((most, { depth }) => Math.max(most, depth + 2), 1);
    if (lineage.length + height > DEPTH_MAX && lineage.length >= this.outline.lineageOf(id).length)
      refuse(`Notes can be nested at most ${DEPTH_MAX} deep.`);
    const position = this.#between(...this.#gapAt(target));
    this.#commit([{ kind: "move", note: id, parent, position }], this.#returnOf(id));
  }

  /**
   * Moves a note and its subtree to the trash. For a note already in the trash, this confirms the deletion and clears
   * its "changed after deletion" mark.
   */
  remove(id: NoteId): void {
    this.#commit([this.#deletion(this.#note(id).id)], this.#returnOf(id));
  }

  /** Moves a deleted note back to its previous place, or to the top level if its parent is deleted too. */
  restore(id: NoteId): void {
    if (this.outline.isPresent(this.#note(id).id)) refuse("This note is not deleted.");
    this.#commit([this.#moveBack(this.outline.placeOf(id), true)], this.#returnOf(id));
  }

  /**
   * Reverses the latest call on this notebook that is not yet undone. Returns the id of the affected note, or null if
   * there is nothing to undo.
   */
  undo(): NoteId | null {
    const last = this.#undos.at(-1);
    if (last === undefined) return null;
    this.#commit(last.edits());
    this.#undos.pop();
    return last.note;
  }

  /** Returns the wall-clock time in milliseconds since 1970, for creation and completion dates. */
  nowMs(): number {
    return Math.max(0, Math.floor(this.#host.clock.wallUs() / 1_000));
  }

  #commit(edits: readonly Edit[], undo?: () => Edit[]): void {
    if (edits.length === 0) return;
    const change = { ...this.#nextChange(), time: this.outline.nextTime, edits };
    const bytes = encode(CHANGE, change);
    if (bytes.length > CHANGE_BYTES_MAX) refuse(`One change can have at most ${CHANGE_BYTES_MAX} bytes.`);
    this.log.append([{ change, bytes }]);
    if (undo !== undefined) this.#undos.push({ note: edits[0]!.note, edits: undo });
    if (this.#undos.length > UNDO_COUNT_MAX) this.#undos.shift();
  }

  #nextChange(): { readonly actor: string; readonly sequence: number } {
    return { actor: this.#actor, sequence: (this.log.have.get(this.#actor) ?? 0) + 1 };
  }

  #rewriting(note: Note, text: string, version: number | undefined): Edit[] {
    const ops = opsToward(note.ops.slice(0, version), text, writerOf(this.#nextChange()));
    return ops.length === 0 ? [] : [{ kind: "text", note: note.id, ops }];
  }

  #deletion(note: NoteId): Edit {
    const { parent, position } = this.outline.placeOf(note);
    return { kind: "delete", note, parent, position, stamp: this.outline.stampOf(note) };
  }

  /** Returns an undo function that puts a note back in its current place. */
  #returnOf(id: NoteId): () => Edit[] {
    const place = this.outline.placeOf(id);
    if (place.kind === "delete") return () => [{ ...place, stamp: this.outline.stampOf(id) }];
    const wasPresent = this.outline.isPresent(id);
    return () => [this.#moveBack(place, wasPresent)];
  }

  #moveBack({ note, parent, position }: TreeEdit, mustBePresent: boolean): Edit {
    if ((!mustBePresent || this.outline.isPresent(parent)) && !this.outline.lineageOf(parent).includes(note))
      return { kind: "move", note, parent, position };
    const last = this.#between(...this.#gapAt({ parent: ROOT }));
    return { kind: "move", note, parent: ROOT, position: last };
  }

  /**
   * Returns the positions of the siblings before and after a target, or undefined at either end. If `after` is no
   * longer a child of the parent, the target is the end of the list.
   */
  #gapAt({ parent, after }: Target): [Position | undefined, Position | undefined] {
    const siblings = this.outline.childrenOf(parent === ROOT ? ROOT : this.#note(parent).id);
    const index = after === null ? 0 : siblings.findIndex(({ id }) => id === after) + 1 || siblings.length;
    const at = (i: number): Position | undefined => siblings[i] && this.outline.placeOf(siblings[i].id).position;
    return [at(index - 1), at(index)];
  }

  #between(low: Position | undefined, high: Position | undefined): Position {
    return positionBetween(low, high, [this.#salt, this.#positionCount++]);
  }

  #note(id: NoteId): Note {
    return this.outline.get(id) ?? refuse(`There is no note ${JSON.stringify(id)}.`);
  }

  #randomName(length: number): string {
    return Array.from({ length }, () => ID_ALPHABET[this.#host.random.below(ID_ALPHABET.length)]).join("");
  }
}

/** Returns the ids of the notes that a text links to with `[[id]]`. */
export function linksOf(text: string): NoteId[] {
  return text.includes("[[") ? [...text.matchAll(LINK)].map((match) => match[1]!) : [];
}

/**
 * Throws NotebookError if a text is too long. Merging edits can push a text over the limit, so an edit that does not
 * lengthen such a text is allowed.
 */
function checkLength(text: string, lengthBefore: number): void {
  if (text.length > Math.max(TEXT_LENGTH_MAX, lengthBefore))
    refuse(
      `A note can have at most ${TEXT_LENGTH_MAX} characters. ${JSON.stringify(text.slice(0, 30))}… has ${text.length}.`,
    );
}

function refuse(message: string): never {
  throw new NotebookError(message);
}
