/**
 * Records the faults that have been injected into a simulation so far, for checks that ask whether a fault can explain
 * a failure.
 */
import type { Control } from "../../sim/control.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";

export type InjectedFault = {
  readonly kind: FaultKind;
  readonly planned: Fault;
  readonly hosts: readonly string[];
  readonly startUs: number;
  /** The time at which the fault ended. Infinity while the fault is active. */
  endUs: number;
};

const injected = new WeakMap<Control, InjectedFault[]>();

/**
 * Returns the live list of the faults injected into this simulation. It grows during the run, and only the nemesis may
 * change it.
 */
export function injectedFaults(control: Control): InjectedFault[] {
  if (!injected.has(control)) injected.set(control, []);
  return injected.get(control)!;
}
