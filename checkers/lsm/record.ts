/** The disk operations of the LSM tree, as steps of tla/specs/lsm/LsmDurability.tla. */

type Argument =
  | number
  | boolean
  | string
  | readonly Argument[]
  | ReadonlySet<Argument>
  | { readonly [field: string]: Argument };

export type Step = { readonly event: string; readonly args?: readonly Argument[] };

/** `started` is an operation that a crash may leave done. `ended` follows it, with the step that did occur. */
export type StepRecord =
  | { readonly type: "started"; readonly step: Step }
  | { readonly type: "ended"; readonly started: Step | null; readonly step: Step | null };
