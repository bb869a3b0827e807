/**
 * The simulated user of one organizer device. Each action picks among the notes that the device has at that moment,
 * checks its local effect, and publishes its intended effect for the monitor.
 */
import type { Counts, Intent, ShownNote } from "../../checkers/organizer/record.ts";
import type { Host } from "../../sim/host.ts";
import { compareText } from "../../systems/kit/text.ts";
import {
  DEPTH_MAX,
  type Notebook,
  NotebookError,
  type Target,
  TEXT_LENGTH_MAX,
} from "../../systems/organizer/notebook.ts";
import { type Note, type Outline, ROOT, TRASH } from "../../systems/organizer/outline.ts";

export const ACTIONS = [
  "add",
  "add",
  "edit",
  "edit",
  "edit",
  "move",
  "nest",
  "nest",
  "status",
  "remove",
  "restore",
  "undo",
  "misuse",
] as const;
export type Action = (typeof ACTIONS)[number];

/** The notes that one change modified, and the field that it wrote. Used to undo the change. */
type Touch = { readonly notes: readonly string[]; readonly field: "parent" | "status" | "text" };
type Draft = { readonly note: Note; readonly text: string; readonly version: number; readonly base: Counts };

const UNDOABLE = ["add", "retype", "retype", "move", "status", "remove", "restore"] as const;
/** Most actions pick among this many of the oldest notes, so that the edits of different devices conflict. */
const POPULAR_COUNT = 4;

export function notesOf(outline: Outline): ShownNote[] {
  return [...outline.all, ...outline.walk(TRASH)].map(({ note: { id, text, status, createdMs } }) => {
    return { id, parent: outline.parentOf(id)!, text, status, createdMs, isFlagged: outline.isChangedInTrash(id) };
  });
}

const wordsOf = (text: string): string[] => text.match(/\S+/g) ?? [];
const textOf = (words: readonly string[]): string => words.map((word) => ` ${word}`).join("");

export class User {
  readonly #host: Host;
  readonly #notebook: Notebook;
  readonly #outline: Outline;
  #wordCount = 0;
  #draft: Draft | null = null;
  /** The changes made so far by the current user action. */
  #touches: Touch[] = [];
  /** The unique words generated so far by the current user action. */
  #fresh: string[] = [];

  constructor(host: Host, notebook: Notebook) {
    this.#host = host;
    this.#notebook = notebook;
    this.#outline = notebook.outline;
  }

  act(action: Action): void {
    [this.#touches, this.#fresh] = [[], []];
    if (action === "undo") this.#tryAndUndo();
    else if (action === "misuse") this.#misuse();
    else this.#do(action);
  }

  #do(action: Exclude<Action, "undo" | "misuse"> | "retype"): void {
    const note = this.#pick(action === "restore" ? TRASH : ROOT);
    if (action === "add" || note === undefined) this.#add();
    else if (action === "edit") this.#edit(note);
    else if (action === "retype") this.#retype(note);
    else if (action === "move") this.#move(note, this.#target());
    else if (action === "nest") this.#nest();
    else if (action === "status") {
      const status = this.#host.random.pick(
        (["note", "open", 0, this.#notebook.nowMs()] as const).filter((each) => each !== note.status),
      );
      this.#change("status", () => this.#notebook.setStatus(note.id, status), note.id);
      this.#expect(note.status === status, "status");
    } else {
      const { parent } = this.#outline.placeOf(note.id);
      const expected = action === "remove" ? TRASH : this.#outline.isPresent(parent) ? parent : ROOT;
      this.#change("parent", () => this.#notebook[action](note.id), note.id);
      this.#expect(this.#outline.parentOf(note.id) === expected, action);
    }
  }

  /** Adds a few notes at once. */
  #add(): void {
    const { random } = this.#host;
    const target = this.#target();
    const depths = random.pick([[0], [0], [0, 0], [0, 1, 1, 0], [0, 1, 2, 1]]);
    const texts = depths.map(() => textOf(Array.from({ length: random.below(4) }, () => this.#word())));
    const status = random.pick(["note", "open"] as const);
    const expected = this.#siblingsAround(target, null);
    const nowMs = Math.max(0, Math.floor(this.#host.clock.wallUs() / 1_000));
    const [first] = this.#change("parent", () =>
      this.#notebook.add(
        depths.map((depth, i) => ({ depth, status, text: texts[i]! })),
        target,
      ),
    );
    const visits = this.#outline.walk(target.parent);
    const added = visits.slice(visits.findIndex(({ note }) => note.id === first)).slice(0, depths.length);
    const isRight = added.every(
      ({ note, depth }, i) =>
        depth === depths[i] && note.text === texts[i] && note.status === status && note.createdMs === nowMs,
    );
    const tops = added.filter(({ depth }) => depth === 0).map(({ note }) => note.id);
    this.#expect(isRight && added.length === depths.length && this.#childrenAre(target, expected(tops)), "add");
  }

  /**
   * Edits and saves the draft that an earlier action opened, then opens a draft of `next`. Remote edits can thus arrive
   * while a draft is open.
   */
  #edit(next: Note): void {
    const { random } = this.#host;
    if (this.#draft !== null) {
      const { note, text, version, base } = this.#draft;
      const words = wordsOf(text);
      const removed = random.chance(500_000) ? words.splice(random.below(words.length + 1), 1) : [];
      for (let i = random.between(1, 2); i > 0; i--) words.splice(random.below(words.length + 1), 0, this.#word());
      const isMerged = note.ops.length !== version;
      this.#host.sometimes(isMerged, "organizer: a text changes while it is edited");
      const effect = { added: this.#fresh, removed, base };
      this.#change("text", () => this.#notebook.edit(note.id, textOf(words), version), note.id, effect);
      this.#expect(isMerged || note.text === textOf(words), "edit");
    }
    this.#draft = { note: next, text: next.text, version: next.ops.length, base: new Map(this.#notebook.log.have) };
  }

  /** Edits the note's text: removes the words that the current user action added, and appends a new word. */
  #retype(note: Note): void {
    const text = textOf([...wordsOf(note.text).filter((word) => !this.#fresh.includes(word)), this.#word()]);
    this.#change("text", () => this.#notebook.edit(note.id, text), note.id);
    this.#expect(note.text === text, "edit");
  }

  /**
   * Moves one of the two oldest notes under the other, or back to the root. Concurrent moves of this kind on two
   * devices can form a cycle.
   */
  #nest(): void {
    const [a, b = a] = this.#oldestFirst(ROOT) as [Note, Note?];
    const [note, other] = this.#host.random.chance(500_000) ? [a, b] : [b, a];
    const inner = [note, other].find(({ id }) => this.#outline.parentOf(id) !== ROOT);
    this.#move(inner ?? note, { parent: inner === undefined ? other.id : ROOT });
  }

  #move({ id }: Note, target: Target): void {
    const isCycle = target.parent === id || this.#outline.walk(id).some(({ note }) => note.id === target.parent);
    const expected = this.#siblingsAround(target, id);
    try {
      this.#change("parent", () => this.#notebook.move(id, target), id);
      this.#expect(!isCycle && this.#childrenAre(target, expected([id])), "move");
    } catch (error) {
      if (!(error instanceof NotebookError)) throw error;
      this.#expect(isCycle, "refused move");
    }
  }

  /** Makes invalid calls to the notebook, and checks that each throws an error with a message and changes nothing. */
  #misuse(): void {
    const notebook = this.#notebook;
    const id = this.#pick(ROOT)?.id ?? "unknown";
    const long = "x".repeat(TEXT_LENGTH_MAX + 1);
    const levels = DEPTH_MAX + 1 - this.#outline.lineageOf(id).length;
    const chain = Array.from({ length: levels }, (_, depth) => ({ text: "", depth }));
    const calls = [
      () => notebook.add(chain, { parent: id }),
      () => notebook.add([{ text: long }]),
      ...[-1, 0.5, 2].map((depth) => () => notebook.add([{ text: "" }, { text: "", depth }])),
      () => notebook.edit(id, long),
      () => notebook.move(id, { parent: TRASH }),
      () => notebook.remove(ROOT),
      () => notebook.restore(id),
    ];
    const count = notebook.log.entries.length;
    for (const call of calls) {
      try {
        call();
      } catch (error) {
        if (!(error instanceof NotebookError)) throw error;
        if (error.message !== "" && notebook.log.entries.length === count) continue;
      }
      this.#expect(false, "misuse");
    }
  }

  #tryAndUndo(): void {
    const { random } = this.#host;
    const shown = (): string => JSON.stringify(notesOf(this.#outline).filter(({ id }) => this.#outline.isPresent(id)));
    const before = shown();
    for (let i = random.between(1, 4); i > 0; i--) this.#do(random.pick(UNDOABLE));
    for (const { notes, field } of [...this.#touches].reverse()) {
      const tops = notes.filter((id) => !notes.includes(this.#outline.parentOf(id)!));
      this.#change(field, () => this.#expect(this.#notebook.undo() === notes[0], "undo"), tops);
    }
    this.#expect(shown() === before, "undo");
  }

  /**
   * Runs one notebook call, publishes its intended effects, and returns the ids of the affected notes. `named` lists
   * those ids. If it is omitted, the call must return the ids of the notes that it created.
   */
  #change(
    field: Touch["field"],
    call: () => unknown,
    named?: string | readonly string[],
    effect?: Partial<Intent>,
  ): string[] {
    const { log } = this.#notebook;
    const seen = new Map(log.have);
    const texts = [named ?? []].flat().map((id) => this.#outline.get(id)!.text);
    const created = call();
    const notes = [named ?? (created as string[])].flat();
    const [actor, sequence] = [...log.have].find(([name, count]) => count !== seen.get(name)) ?? [];
    if (actor === undefined || sequence === undefined) return notes;
    notes.forEach((id, i) => {
      const { text, status } = this.#outline.get(id)!;
      const before = wordsOf(texts[i] ?? "");
      const after = wordsOf(text);
      const words = {
        added: after.filter((word) => !before.includes(word)),
        removed: before.filter((word) => !after.includes(word)),
      };
      const fields = { parent: { parent: this.#outline.parentOf(id)! }, status: { status }, text: effect ?? words };
      const written = named === undefined ? { isCreation: true, ...fields.parent, status, ...words } : fields[field];
      this.#host.observe("organizer-intent", (): Intent => ({ actor, sequence, seen, note: id, ...written }));
    });
    this.#touches.push({ notes, field });
    return notes;
  }

  #oldestFirst(top: string): Note[] {
    const notes = this.#outline.walk(top).map(({ note }) => note);
    return notes.sort((a, b) => a.createdMs - b.createdMs || compareText(a.id, b.id));
  }

  #pick(top: string): Note | undefined {
    const notes = this.#oldestFirst(top);
    if (this.#host.random.chance(700_000)) notes.splice(POPULAR_COUNT);
    return notes.length === 0 ? undefined : this.#host.random.pick(notes);
  }

  #target(): Target {
    const { random } = this.#host;
    const parent = (random.chance(300_000) ? undefined : this.#pick(ROOT)?.id) ?? ROOT;
    return { parent, after: random.pick([null, undefined, ...this.#outline.childrenOf(parent).map(({ id }) => id)]) };
  }

  /**
   * Returns a function that predicts the children of the target's parent after the given notes are inserted at the
   * target. `moved` is a note to omit from its old position, or null.
   */
  #siblingsAround({ parent, after }: Target, moved: string | null): (ids: readonly string[]) => string[] {
    const siblings = this.#outline.childrenOf(parent).map(({ id }) => id);
    const index = after === undefined ? siblings.length : siblings.indexOf(after ?? "") + 1;
    const others = (some: string[]): string[] => some.filter((id) => id !== moved);
    return (ids) => [...others(siblings.slice(0, index)), ...ids, ...others(siblings.slice(index))];
  }

  #childrenAre({ parent }: Target, ids: readonly string[]): boolean {
    return (
      this.#outline
        .childrenOf(parent)
        .map(({ id }) => id)
        .join() === ids.join()
    );
  }

  #word(): string {
    const word = `${this.#host.name}b${this.#host.boot.incarnation}w${++this.#wordCount}`;
    this.#fresh.push(word);
    return word;
  }

  #expect(isRight: boolean, action: string): void {
    this.#host.always(isRight, "local-effect", () => ({ action }));
  }
}
