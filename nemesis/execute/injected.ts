/** The faults that have been injected into a simulation so far, for code that must know what may explain a failure. */
import type { Control } from "../../sim/control.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";

export type InjectedFault = {
  readonly kind: FaultKind;
  readonly planned: Fault;
  readonly hosts: readonly string[];
  readonly startUs: number;
  /** Infinite while the fault is active. */
  endUs: number;
};

const injected = new WeakMap<Control, InjectedFault[]>();

/** The list grows during the run. Only the nemesis changes it. */
export function injectedFaults(control: Control): InjectedFault[] {
  if (!injected.has(control)) injected.set(control, []);
  return injected.get(control)!;
}
