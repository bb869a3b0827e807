/**
 * Lets a second simulation of a seed put a file call where the first could not.
 *
 * The timeline moves a call back if it would change a result that another process has already seen. That hides every
 * race in which information flows both ways between two callbacks. So a simulation notes such a `Conflict`, with all
 * the calls that had overtaken the other process until then. The next simulation is the same until the overtaken call.
 * There the timeline adds the noted calls in advance, so that this call gets its other result. When their processes
 * run, they must make those very calls. Otherwise the simulation is no possible history, and is discarded.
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
  /** The calls that were made after it, but take effect before it. The last of them changes its result. */
  readonly overtaking: readonly Placement[];
  /** Names both calls, for the user. */
  readonly description: string;
};

/** The most conflicts that one simulation notes. */
const CONFLICTS_MAX = 1_000;

export class Reordering {
  /** The conflicts that this simulation has avoided. */
  readonly conflicts: Conflict[] = [];
  /** The conflict of an earlier simulation whose calls this one puts in the other order, or null. */
  readonly wanted: Conflict | null;
  /** True once this simulation has departed from the calls of `wanted`. Its outcome then means nothing. */
  isDiscarded = false;
  readonly #onDiscard: () => void;
  /** The cells of all handles in a rerun, which a call shares with the copy that was added in advance. */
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

  /** Returns a step of the earlier simulation with the handles of this one. `open` has the disk's open files. */
  adopt(step: Step, open: Iterable<OpenFile>): Step {
    const [of, ...rest] = step.args;
    const subject = (): unknown => {
      if (isPromised(of)) return { path: of.path, cell: this.cellOf(of.cell.id) };
      // A file that was opened without the timeline has no cell.
      const { path, opener } = Object(of) as Partial<OpenFile>;
      return [...open].find((file) => file.path === path && file.opener === opener) ?? of;
    };
    const opened = step.opened && { opened: { path: step.opened.path, cell: this.cellOf(step.opened.cell.id) } };
    return { ...step, args: [subject(), ...rest], ...opened };
  }
}
