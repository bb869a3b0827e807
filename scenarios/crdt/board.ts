/**
 * A simulated user of the board, the second document on each node of `crdt-document`. It exercises nested types, an
 * observer, cursors, erasing and undo histories. Each boot draws its format, so most runs move from format 1 to 2.
 */
import type { Host, HostRandom } from "../../sim/host.ts";
import * as crdt from "../../systems/crdt/index.ts";
import { Journal } from "../../systems/kit/journal.ts";
import {
  BOARD,
  type Board,
  contradictionIn,
  drawOrdinaryEdit,
  type Edit,
  editPermanently,
  editShared,
  leakIn,
} from "./board-edits.ts";
import { BoardView } from "./board-view.ts";
import { relay } from "./document-relay.ts";
import { difference, isSame } from "./plain-copy.ts";

const PORT = 7102;
const USER = "user";
const SHARED = "shared";
const ON_PURPOSE = "This function throws on purpose.";

type Options = {
  readonly nodes: readonly string[];
  readonly logBytesMax: number;
  readonly isAwkward: boolean;
  streamOf(name: string): HostRandom;
};

export class BoardUser {
  readonly #host: Host;
  readonly #board: Board;
  readonly #view: BoardView;
  readonly #history: crdt.UndoHistory;
  /** Holds this node's shared edit until it is undone. */
  readonly #sharedHistory: crdt.UndoHistory;
  /** The board's version at this boot, which stands for a peer that has been away since then. */
  readonly #firstVersion: Uint8Array;
  /**
   * True while `#checkUndoRedo` runs. The misbehaving observer makes no edits then, so that only the user's own steps
   * change the board.
   */
  #isCheckingUndo = false;
  #isUnchecked = true;
  #stored: Promise<void> = Promise.resolve();

  static async start(host: Host, options: Options): Promise<BoardUser> {
    const { logBytesMax, streamOf } = options;
    const format = streamOf("board format").pick([1, 2] as const);
    const board = new crdt.CrdtDocument(BOARD, { format, random: streamOf("board actor"), logBytesMax });
    const files = { folder: "/board", name: "board", bytesMax: 6000, snapshot: () => [board.save()] };
    const journal = await Journal.open(host, { ...files, absorb: (bytes) => board.receive(bytes) });
    return new BoardUser(host, board, journal, options);
  }

  private constructor(host: Host, board: Board, journal: Journal, { nodes, isAwkward, streamOf }: Options) {
    this.#host = host;
    this.#board = board;
    const acts = streamOf("board observer");
    if (isAwkward) board.observe(() => this.#misbehave(acts));
    this.#view = new BoardView(board);
    this.#history = new crdt.UndoHistory(board, { origins: [USER], stepsMax: 8 });
    this.#sharedHistory = new crdt.UndoHistory(board, { origins: [SHARED] });
    this.#firstVersion = board.version();
    const channels = relay(host, PORT, board, (bytes) => this.#call(() => board.receive(bytes)));
    board.subscribe(({ changes }) => {
      this.#isUnchecked = true;
      this.#stored = journal.append(changes);
      channels.send(host.random.pick(nodes), changes);
    });
    channels.keepAsking(nodes);
  }

  /**
   * Returns a string that is equal on nodes that have converged. It covers the board's value, its card ids and the
   * positions of all nodes' cursors.
   */
  summary(): string {
    const { title, cards, facts } = this.#board.fields;
    const cursors = facts.read().filter(({ kind }) => kind === "cursor");
    const positions = cursors.map(({ of }) => title.positionOf(Uint8Array.from(atob(of), (it) => it.charCodeAt(0))));
    return JSON.stringify([cards.ids(), positions, this.#board.read()]);
  }

  /**
   * Performs one to four random user actions, such as edits, undo or redo. Resolves when the resulting changes are on
   * disk.
   */
  act(random: HostRandom): Promise<void> {
    const history = this.#history;
    this.#checkReloaded();
    for (let count = random.between(1, 4); count > 0; count--) {
      const action = random.below(19);
      if (action < 5) this.#update(drawOrdinaryEdit(random, this.#board.format), random);
      else if (action < 8) this.#call(() => this.#editPermanently(random));
      else if (action < 11) this.#call(() => history.undo());
      else if (action === 11) this.#call(() => history.redo());
      else if (action === 12) this.#shareCursor(random);
      else if (action === 13) this.#fail(random);
      else if (action < 17) this.#toggleShared(random);
      else this.#checkUndoRedo(random);
      if (random.chance(600_000)) history.endStep();
    }
    return this.#stored;
  }

  #update(edit: Edit, random: HostRandom): void {
    const editAll = (all: Parameters<Edit>[0]): void => {
      for (let count = random.between(1, 2); count > 0; count--) edit(all, random);
    };
    this.#call(() => this.#board.update(editAll, { origin: USER }));
  }

  #editPermanently(random: HostRandom): void {
    this.#board.update((all) => editPermanently(all, random, this.#board.format));
  }

  #toggleShared(random: HostRandom): void {
    const board = this.#board;
    if (this.#sharedHistory.canUndo()) this.#call(() => this.#sharedHistory.undo());
    else this.#call(() => board.update((all) => editShared(all, random, board.format), { origin: SHARED }));
  }

  /**
   * Runs an update that edits and then throws. It must leave no trace in the board, its patches or its undo history.
   */
  #fail(random: HostRandom): void {
    this.#isUnchecked = true;
    this.#update((all) => {
      drawOrdinaryEdit(random, this.#board.format)(all, random);
      throw new Error(ON_PURPOSE);
    }, random);
  }

  #shareCursor(random: HostRandom): void {
    const { title, facts } = this.#board.fields;
    const bytes = this.#view.addCursor(random.between(0, title.length), random.pick(["before", "after"] as const));
    this.#call(() => facts.push([{ kind: "cursor", of: btoa(String.fromCharCode(...bytes)) }]));
  }

  /**
   * Makes two undo steps, then checks that undoing and redoing them reproduces each intermediate value, regardless of
   * what other nodes wrote before. In format 2, the undos must also return every cursor of the title to its position.
   */
  #checkUndoRedo(random: HostRandom): void {
    const edit = drawOrdinaryEdit(random, this.#board.format);
    const values = [this.#board.read()];
    const { format, fields } = this.#board;
    const cursors = Array.from({ length: format === 1 ? 0 : fields.title.length }, (_, i) => fields.title.cursorAt(i));
    this.#isCheckingUndo = true;
    for (let step = 0; step < 2; step++) {
      this.#history.endStep();
      for (let count = random.between(1, 2); count > 0; count--) this.#update(edit, random);
      values.push(this.#board.read());
    }
    // Skip the check if a step changed nothing, because undo may skip such a step.
    const path = isSame(values[0], values[1]) || isSame(values[1], values[2]) ? [] : [1, 0, 1, 2];
    for (const [i, at] of path.entries()) {
      const method = i < 2 ? "undo" : "redo";
      this.#call(() => this.#history[method]());
      const actual = this.#board.read();
      const expected = values[at]!;
      this.#host.always(
        isSame(actual, expected),
        "document-undo",
        () => `${method} gave ${difference(actual, expected)}`,
      );
      if (at === 0) this.#checkReturned(cursors);
    }
    this.#isCheckingUndo = false;
  }

  /** Checks that the cursor with index i is at position i, in a copy of the board that has not made the undo itself. */
  #checkReturned(cursors: readonly Uint8Array[]): void {
    const { title } = load(this.#board.save()).fields;
    const wrong = cursors.findIndex((cursor, i) => title.positionOf(cursor) !== i);
    const details = (): string => `after an undo, the cursor of ${wrong} is at ${title.positionOf(cursors[wrong]!)}`;
    this.#host.always(wrong < 0, "document-cursors", details);
  }

  /**
   * Checks that the board equals a copy loaded from its own save. This catches state that depends on arrival order,
   * which a later move or merge could repair before the nodes are compared. Also checks that neither the save
   * nor the changes for a peer have erased text.
   */
  #checkReloaded(): void {
    const saved = this.#board.save();
    const loaded = load(saved);
    for (const [call, bytes] of Object.entries({
      save: saved,
      changesSince: this.#board.changesSince(this.#firstVersion),
    })) {
      const leak = leakIn(bytes, loaded.fields.facts.read());
      this.#host.always(leak === null, "document-erased", () => `${call} returned ${leak}`);
    }
    const [actual, expected] = [this.#board, loaded].map((each) => [each.fields.cards.ids(), each.read()]);
    const details = (): string => `the board differs from its loaded save: ${difference(actual, expected)}`;
    this.#host.always(isSame(actual, expected), "document-reloaded", details);
  }

  #misbehave(random: HostRandom): void {
    // Each edit triggers the observers of every node, so at a higher rate the edits would never die out.
    if (!this.#isCheckingUndo && random.chance(20_000)) this.#editPermanently(random);
    if (!this.#isCheckingUndo && random.chance(20_000)) this.#history.undo();
    if (random.chance(100_000)) throw new Error(ON_PURPOSE);
  }

  /**
   * Runs `change`, ignoring errors thrown on purpose. If the board may have changed, checks its patches, cursors and
   * facts after all listeners have run.
   */
  #call(change: () => unknown): void {
    try {
      change();
    } catch (error) {
      const errors: Error[] = error instanceof AggregateError ? error.errors : [error];
      for (const each of errors) if (each.message !== ON_PURPOSE) throw each;
    }
    if (!this.#isUnchecked) return;
    this.#isUnchecked = false;
    const value = this.#board.read();
    const demand = (property: string, found: string | null): void =>
      this.#host.always(found === null, property, () => found);
    demand("document-patches", this.#view.wrongValue(value));
    demand("document-cursors", this.#view.wrongCursor());
    demand("document-items", contradictionIn(this.#board, value));
  }
}

/** Loads a copy that is only read, and so needs no unique actor name. */
function load(saved: Uint8Array): Board {
  return crdt.CrdtDocument.load(BOARD, saved, { random: { uint32: () => 0 } });
}
