/** Undo and redo of one user's edits. The history lives in memory, and is no part of the document. */
import type { CrdtDocument } from "../document/document.ts";
import { type Internals, internalsOf, type Recorder } from "../document/internals.ts";
import type { RecordFields } from "../types/record.ts";
import { assertWhole } from "../violation.ts";
import { revert } from "./revert.ts";
import { record, rename, type Step } from "./step.ts";

export type UndoOptions = {
  /** Only local updates with one of these origins are recorded. Default: all local updates. */
  readonly origins?: readonly unknown[];
  /** How many steps are kept. The oldest ones are forgotten. Default: 100. */
  readonly stepsMax?: number;
};

/** Records the local updates of a document, and takes them back without touching the edits of others. */
export class UndoHistory<F extends RecordFields = RecordFields> {
  readonly #document: Internals;
  readonly #recorder: Recorder;
  readonly #origins: ReadonlySet<unknown> | null;
  readonly #stepsMax: number;
  readonly #undos: Step[] = [];
  readonly #redos: Step[] = [];
  /** Whether the next update joins the last step. */
  #isOpen = false;
  /** The stack that gets the inverse of the undo or redo that is about to commit. */
  #inverseTo: Step[] | null = null;

  /** Starts to record. Updates form one step until `endStep`, `undo` or `redo` is called. */
  constructor(document: CrdtDocument<F>, { origins, stepsMax = 100, ...rest }: UndoOptions = {}) {
    const internals = internalsOf(document);
    if (internals === undefined) throw new TypeError("An undo history needs a CrdtDocument.");
    for (const name of Object.keys(rest)) throw new TypeError(`"${name}" is no option: use origins or stepsMax.`);
    if (origins !== undefined && !Array.isArray(origins)) throw new TypeError('The option "origins" must be an array.');
    assertWhole(stepsMax, 1, "stepsMax");
    this.#document = internals;
    this.#origins = origins === undefined ? null : new Set(origins);
    this.#stepsMax = stepsMax;
    this.#recorder = {
      begin: (origin) => {
        const step = this.#stepFor(origin);
        return step && ((op) => record(step, internals.committed, op));
      },
      rename: (renamings, actor) => {
        for (const step of [...this.#undos, ...this.#redos]) for (const each of renamings) rename(step, each, actor);
      },
    };
    internals.recorders.add(this.#recorder);
  }

  /**
   * Takes back the last step, in an update whose origin is this history. It skips steps that no longer change what
   * `read` returns, and returns false if none does. If a type cannot be undone, it throws TypeError with the type's
   * name, leaves the document unchanged, and drops that step.
   */
  undo(): boolean {
    return this.#travel(this.#undos, this.#redos);
  }

  /** Takes back the last undo, in the same way. A newly recorded update discards all steps that could be redone. */
  redo(): boolean {
    return this.#travel(this.#redos, this.#undos);
  }

  /** Whether there is a step to undo. The edits of others may have left it without effect. */
  canUndo(): boolean {
    return this.#undos.length > 0;
  }

  /** Whether there is a step to redo. */
  canRedo(): boolean {
    return this.#redos.length > 0;
  }

  /** Lets the next update begin a new step. */
  endStep(): void {
    this.#isOpen = false;
  }

  /** Forgets all steps, and records no more. */
  stop(): void {
    this.#document.recorders.delete(this.#recorder);
    this.#undos.length = 0;
    this.#redos.length = 0;
  }

  #travel(from: Step[], to: Step[]): boolean {
    if (this.#document.isUpdating()) throw new TypeError("Undo and redo cannot be part of an update.");
    this.endStep();
    while (from.length > 0) {
      const step = from.pop()!;
      this.endStep();
      const isVisible = this.#document.update((root) => {
        const { isVisible, renamings } = revert(step, root);
        // Nothing can fail from here on, and listeners, which may undo again, have not run yet.
        for (const recorder of this.#document.recorders) recorder.rename(renamings, root.actor);
        this.#inverseTo = to;
        return isVisible;
      }, this);
      // An update without operations does not commit.
      this.#inverseTo = null;
      if (isVisible) return true;
    }
    return false;
  }

  #stepFor(origin: unknown): Step | null {
    const stack = this.#inverseTo;
    this.#inverseTo = null;
    if (stack !== null) return this.#push(stack);
    if (this.#origins?.has(origin) === false) return null;
    this.#redos.length = 0;
    if (!this.#isOpen) this.#push(this.#undos);
    this.#isOpen = true;
    return this.#undos.at(-1)!;
  }

  #push(stack: Step[]): Step {
    const step: Step = new Map();
    if (stack.push(step) > this.#stepsMax) stack.shift();
    return step;
  }
}
