/** Applies faults to the disks and clocks that several hosts share. */
import type { Control } from "../../sim/control.ts";

/** Returns the first of `hosts` on each machine, so that a fault that names several of them takes effect only once. */
export function onePerMachine(control: Control, hosts: readonly string[]): readonly string[] {
  const machines = hosts.map((host) => control.host(host).firstOfMachine);
  return hosts.filter((_, i) => machines.indexOf(machines[i]!) === i);
}
