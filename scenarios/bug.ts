/** An entry of the bug catalogue. Its patch, <id>.patch, is in the same folder as the entry. */

/** How hard the bug is to find. This is a model-labelled estimate, not a measurement. */
export type Difficulty = "easy" | "medium" | "hard";

/** Where a bug comes from: its kind, then the reference. */
export type BugSource =
  /** The bug occurred in another project, whose issue, report or fixing commit is cited. */
  | `reported: ${string}`
  /** The bug was inferred from another project's source code (model-labelled). No report is cited. */
  | `source code: ${string}`
  /** The bug occurred in one of Seedbed's own systems. */
  | `Seedbed: ${string}`
  /** The bug was written for this catalogue. A reference names the rule that it breaks, not an occurrence. */
  | "invented"
  | `invented: ${string}`;

export type Bug = {
  readonly id: string;
  readonly title: string;
  readonly source: BugSource;
  /** What goes wrong, step by step. */
  readonly mechanism: string;
  /** The requirement that the bug violates. */
  readonly invariant: string;
  /** The scenario whose campaign must find the bug. */
  readonly scenario: string;
  /** Settings to fix during the search, for a bug that needs a particular configuration. */
  readonly settings?: { readonly [name: string]: string };
  /** The properties that are expected to fail. */
  readonly checks: readonly string[];
  /**
   * True if the bug only wastes time or memory. It then violates no correctness property, so the search for it also
   * enforces the design rules.
   */
  readonly isWaste?: true;
  readonly difficulty: Difficulty;
  /** The rule for checks and workloads (1 to 10, in CONTRIBUTING.md) without which campaigns miss the bug. */
  readonly rule?: number;
};

/** The fields needed to run the patch of a catalogued bug or of a correct change. */
export type Patch = Pick<Bug, "id" | "scenario" | "settings" | "isWaste"> & {
  readonly title?: string;
};
