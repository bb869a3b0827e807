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

/** A file call with its place in a timeline. `id` counts the calls of one boot, so it is the same in a rerun. */
export type Placement = {
  readonly id: string;
  readonly host: string;
  readonly atUs: number;
  readonly steps: readonly Step[];
};

export type Conflict = {
  /** The call whose result would have changed. */
  readonly overtaken: Pick<Placement, "id" | "atUs">;
  /** The calls that were made after the overtaken call, but take effect before it. The last one changes its result. */
  readonly overtaking: readonly Placement[];
  /** Names both calls, for the user. */
  readonly description: string;
};

/** The most conflicts that one simulation notes. */
const CONFLICTS_MAX = 1_000;

export class Reordering {
  /** The conflicts that this simulation has resolved by delaying a call. A rerun can reverse one of them. */
  readonly conflicts: Conflict[] = [];
  /** In a rerun, the conflict whose calls are to be executed in the opposite order. Null in a first simulation. */
  readonly wanted: Conflict | null;
  /**
   * True once the programs have made other calls than those recorded in `wanted`. The rerun's outcome is then ignored.
   */
  isDiscarded = false;
  readonly #onDiscard: () => void;
  /**
   * In a rerun, the placeholder of each file handle, by id. A call that was inserted in advance and the program's
   * actual call must refer to the same placeholder.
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
