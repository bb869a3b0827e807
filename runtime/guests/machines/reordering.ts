/**
 * Lets a rerun of a seed execute two conflicting file calls in the opposite order.
 *
 * The timeline (timeline.ts) delays a call if it would change a result that another process has already seen. That
 * hides every race in which each of two callbacks sees a change by the other. So a simulation records each such
 * `Conflict`: the call whose result would have changed (the overtaken call), and the calls that would precede it.
 *
 * The rerun is identical up to the overtaken call. There, the timeline inserts the recorded calls in advance, so that
 * the overtaken call gets its other result. Their processes must later make exactly those calls. Otherwise the rerun is
 * not a possible execution, and is discarded.
 */
import type { OpenFile } from "../../../sim/disk/file-system.ts";
import { type Cell, isPromised, type Step } from "./steps.ts";

/**
 * A file call with its time in the machine's timeline. `id` names the host, the boot, and the call's number within that
 * boot, so the call has the same id in a rerun.
 */
export type Placement = {
  readonly id: string;
  readonly host: string;
  readonly atUs: number;
  readonly steps: readonly Step[];
};

export type Conflict = {
  /** The file call that would have returned another result if the `overtaking` calls had taken effect before it. */
  readonly overtaken: Pick<Placement, "id" | "atUs">;
  /**
   * The file calls that were made after the overtaken call, but that a rerun applies before it. The last of them
   * changes the overtaken call's result.
   */
  readonly overtaking: readonly Placement[];
  /** A text for the user that names the two conflicting file calls. */
  readonly description: string;
};

/** The maximum number of conflicts between file calls that one simulation records. */
const CONFLICTS_MAX = 1_000;

export class Reordering {
  /**
   * The recorded cases in which this simulation delayed a file call, because that call would have changed a result that
   * another process had already seen. A rerun can execute the calls of one such conflict in the opposite order.
   */
  readonly conflicts: Conflict[] = [];
  /** In a rerun, the conflict whose calls are to be executed in the opposite order. Null in a first simulation. */
  readonly wanted: Conflict | null;
  /**
   * True if this rerun is abandoned, because its programs did not make the file calls that are recorded in `wanted`.
   * The rerun's outcome is then ignored.
   */
  isDiscarded = false;
  readonly #onDiscard: () => void;
  /**
   * In a rerun, the placeholders for the handles of files that are not yet open on the disk, by id. A file call that
   * was inserted in advance must share its placeholder with the call that the program later makes.
   */
  readonly #cells: Map<string, Cell> = new Map();

  constructor(wanted: Conflict | null = null, onDiscard: () => void = () => {}) {
    this.wanted = wanted;
    this.#onDiscard = onDiscard;
  }

  note(conflict: Conflict): void {
    if (this.wanted === null && this.conflicts.length < CONFLICTS_MAX) this.conflicts.push(conflict);
  }

  discard(): void {
    this.isDiscarded = true;
    this.#onDiscard();
  }

  cellOf(id: string): Cell {
    const cell = this.#cells.get(id) ?? { id };
    if (this.wanted !== null) this.#cells.set(id, cell);
    return cell;
  }

  /**
   * Returns a file operation that the first simulation recorded, with its file handles replaced by those of this rerun.
   * `open` lists the files that are open on the disk.
   */
  adopt(step: Step, open: Iterable<OpenFile>): Step {
    const [of, ...rest] = step.args;
    const subject = (): unknown => {
      if (isPromised(of)) return { path: of.path, cell: this.cellOf(of.cell.id) };
      // A file that was opened directly on the disk has no placeholder, so find it by its path and its opener.
      const { path, opener } = Object(of) as Partial<OpenFile>;
      return [...open].find((file) => file.path === path && file.opener === opener) ?? of;
    };
    const opened = step.opened && { opened: { path: step.opened.path, cell: this.cellOf(step.opened.cell.id) } };
    return { ...step, args: [subject(), ...rest], ...opened };
  }
}
