/** The disk operations of the LSM tree, as steps of tla/specs/lsm/LsmDurability.tla. */
import type { PlainValue } from "../../tla/index.ts";

export type Step = { readonly event: string; readonly args?: readonly PlainValue[] };

/** `started` is an operation that a crash may leave done. `ended` follows it, with the step that did occur. */
export type StepRecord =
  | { readonly type: "started"; readonly step: Step }
  | { readonly type: "ended"; readonly started: Step | null; readonly step: Step | null };
