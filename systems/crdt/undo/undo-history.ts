/** Undo and redo of one user's edits. The history is kept in memory, and is not saved with the document. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { CrdtDocument } from "../document/document.ts";
import { type Internals, internalsOf, type Recorder } from "../document/internals.ts";
import type { RecordFields } from "../types/record.ts";
import { assertWhole } from "../violation.ts";
import { type Direction, mustWait, planOf, type Task } from "./plan.ts";
import { RenamedDots } from "./renamed-dots.ts";
import { revert } from "./revert.ts";
import { type Entry, record, type Step } from "./step.ts";

export type UndoOptions = {
  /** Only local updates with one of these origins are recorded. Default: all local updates. */
  readonly origins?: readonly unknown[];
  /** Maximum number of steps that can be undone. The oldest steps are discarded. Default: 100. */
  readonly stepsMax?: number;
};

/**
 * Records the local updates of a document, and undoes them without affecting other users' edits.
 *
 * @example
 * ```ts
 * import { CrdtDocument, crdtRecord, fugueText, UndoHistory } from "seedbed/crdt";
 *
 * const document = new CrdtDocument(crdtRecord({ title: fugueText }));
 * const history = new UndoHistory(document);
 * document.fields.title.push("Buy");
 * history.endStep();
 * document.fields.title.push(" milk");
 * history.undo();
 * console.log(document.read().title); // Buy
 * ```
 */
export class UndoHistory<F extends RecordFields = RecordFields> {
  readonly #document: Internals;
  readonly #recorder: Recorder;
  readonly #origins: ReadonlySet<unknown> | null;
  readonly #stepsMax: number;
  readonly #undos: Step[] = [];
  readonly #redos: Step[] = [];
  readonly #renamed: RenamedDots = new RenamedDots();
  /** True if the next recorded update is added to the latest undo step, instead of starting a new one. */
  #isOpen = false;
  /**
   * While an undo or redo is about to commit, the stack (redo or undo) on which its inverse is recorded. Otherwise
   * null.
   */
  #inverseTo: Step[] | null = null;

  /**
   * Starts recording the document's local updates. They form one step until `endStep`, `undo` or `redo` is called.
   *
   * @throws {TypeError} If `document` is not a `CrdtDocument`, an option is unknown, or `origins` is not an array.
   * @throws {CrdtError} With the code "out-of-range" if `stepsMax` is not a positive integer.
   */
  constructor(document: CrdtDocument<F>, options: UndoOptions = {}) {
    const { origins, stepsMax = 100 } = options;
    const internals = internalsOf(document);
    if (internals === undefined) throw new TypeError("An undo history needs a CrdtDocument.");
    refuseUnknown("UndoHistory", options, { names: "origins stepsMax" }, (message) => new TypeError(message));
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
      rename: (renamings) => {
        for (let i = 0; i < renamings.length; i++) this.#renamed.add(renamings[i]!);
        // Once there are more than twice as many renamings of dots as steps, apply them to all steps and discard them.
        // That bounds their memory at a constant amortized cost.
        if (this.#renamed.size > 2 * (this.#undos.length + this.#redos.length))
          this.#renamed.settle([...this.#undos, ...this.#redos]);
      },
    };
    internals.recorders.add(this.#recorder);
  }

  /**
   * Undoes the last step, in an update whose origin is this history. It skips steps whose undo would not change the
   * document's value, and returns false if no step does. Their edits stay as they are, and can be undone once a peer has
   * restored what it had deleted or overwritten. An edit that another user has made too is not skipped: it
   * disappears when both have undone it. If the step edited a type that cannot be undone, it throws TypeError with the
   * type's name, leaves the document unchanged, and drops that step.
   */
  undo(): boolean {
    return this.#revertLast("undo");
  }

  /**
   * Reverts the last undo, with the same rules and result as `undo`. A newly recorded update discards all steps that
   * could be redone.
   */
  redo(): boolean {
    return this.#revertLast("redo");
  }

  /**
   * True if there is a step to undo. Steps whose edits other users have deleted or overwritten do not count until those
   * are restored, so a received change can alter the result. An undo may still have no effect.
   */
  canUndo(): boolean {
    return this.#next("undo") !== null;
  }

  /** Whether there is a step to redo. */
  canRedo(): boolean {
    return this.#next("redo") !== null;
  }

  /**
   * True if an undo or a redo could restore the deleted table key or list item at `path`. `path` has the fields, keys
   * and item ids that lead to it, as in `["cards", id]`. Once this is false, you can call `erase` on a key or item that
   * this user has deleted, without breaking any remaining undo.
   */
  canRestore(path: readonly (string | number)[]): boolean {
    const wanted = JSON.stringify(path);
    const restores = (entry: Entry): boolean =>
      entry.aspect === "presence" &&
      (entry.value === true || !entry.isCreation) &&
      entry.written === false &&
      JSON.stringify([...entry.place.names(), entry.place.nameOf(entry.key)]) === wanted;
    return [...this.#undos, ...this.#redos].some((step) => [...step.values()].some(restores));
  }

  /** Ends the current undo step, so that the next update begins a new one. */
  endStep(): void {
    this.#isOpen = false;
  }

  /** Stops recording, and discards all undo and redo steps. */
  stop(): void {
    this.#document.recorders.delete(this.#recorder);
    this.#undos.length = 0;
    this.#redos.length = 0;
    this.#renamed.settle([]);
  }

  /** Returns the latest step that need not wait for a peer, with its plan, or null if there is none. */
  #next(direction: Direction): { readonly step: Step; readonly plan: readonly Task[] } | null {
    const steps = direction === "undo" ? this.#undos : this.#redos;
    for (let i = steps.length - 1; i >= 0; i--) {
      const step = steps[i]!;
      this.#renamed.update(step);
      const plan = planOf(step, this.#document.draft, direction);
      if (!mustWait(plan)) return { step, plan };
    }
    return null;
  }

  #revertLast(direction: Direction): boolean {
    if (this.#document.isUpdating()) throw new TypeError("Undo and redo cannot be part of an update.");
    const [from, to] = direction === "undo" ? [this.#undos, this.#redos] : [this.#redos, this.#undos];
    this.endStep();
    for (let next = this.#next(direction); next !== null; next = this.#next(direction)) {
      const { step, plan } = next;
      const at = from.lastIndexOf(step);
      if (at === from.length - 1) from.pop();
      else from.splice(at, 1);
      this.endStep();
      const isEffective = this.#document.update(() => {
        const { isEffective, renamings, rest } = revert(step, plan, direction, this.#document);
        // Change the histories now. The update can no longer fail, and its listeners, which may undo again, have not
        // run yet.
        if (rest.size > 0) {
          step.clear();
          for (const [part, entry] of rest) step.set(part, entry);
          from.splice(at, 0, step);
        }
        for (const recorder of this.#document.recorders) recorder.rename(renamings);
        this.#inverseTo = to;
        return isEffective;
      }, this);
      // Reset this here too, because an update without operations never commits, so `#stepFor` has not cleared it.
      this.#inverseTo = null;
      if (isEffective) return true;
    }
    return false;
  }

  #stepFor(origin: unknown): Step | null {
    const stack = this.#inverseTo;
    this.#inverseTo = null;
    if (stack !== null) return this.#push(stack);
    if (this.#origins?.has(origin) === false) return null;
    this.#redos.length = 0;
    if (this.#isOpen) this.#renamed.update(this.#undos.at(-1)!);
    else this.#push(this.#undos);
    this.#isOpen = true;
    return this.#undos.at(-1)!;
  }

  #push(stack: Step[]): Step {
    const step = this.#renamed.beginStep();
    if (stack.push(step) > this.#stepsMax) stack.shift();
    return step;
  }
}
