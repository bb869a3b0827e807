/** The disk operations of the LSM tree, as steps of tla/specs/lsm/LsmDurability.tla. */

type Argument =
  | number
  | boolean
  | string
  | readonly Argument[]
  | ReadonlySet<Argument>
  | { readonly [field: string]: Argument };

export type Step = { readonly event: string; readonly args?: readonly Argument[] };

/**
 * Reports a disk operation. `started` is published when the operation begins; after a crash, it may or may not have
 * taken effect. `ended` carries the step that did take effect, or null if none did.
 */
export type StepRecord =
  | { readonly type: "started"; readonly step: Step }
  | { readonly type: "ended"; readonly started: Step | null; readonly step: Step | null };
