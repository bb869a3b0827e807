/**
 * Makes a run unknown if one of Seedbed's own servers cannot support it, or if a disk fault hits a server whose data is
 * not on the simulated disk.
 */
import { injectedFaults } from "../../nemesis/execute/injected.ts";
import { type FaultKind, familyOf } from "../../nemesis/kinds/registry.ts";
import { POSTGRES, UNDECIDED, type Undecided, WITHOUT_DISK } from "../../runtime/engine/undecided.ts";
import type { Control } from "../../sim/control.ts";

export function needsDisk(kind: FaultKind): boolean {
  return familyOf(kind) === "disk" || kind === "wipe";
}

/**
 * Calls `stop` when one of Seedbed's own servers reports that it cannot continue. Returns a function that gives the
 * reason why the run is unknown, or undefined.
 */
export function watchUndecided(control: Control, stop: () => void): () => Undecided | undefined {
  let first: Undecided | undefined;
  const properties = new Map<string, string>();
  control.world.onObservation(UNDECIDED, (_host, _incarnation, record) => {
    first ??= { ...(record as Undecided), sinceUs: control.nowUs };
    stop();
  });
  control.world.onObservation(WITHOUT_DISK, (host, _incarnation, property) => properties.set(host, property as string));
  return () => {
    for (const { kind, hosts } of injectedFaults(control))
      for (const host of hosts.filter((each) => properties.has(each) && needsDisk(kind)))
        first ??= {
          property: properties.get(host)!,
          cause: `the fault ${kind} cannot apply to ${host}, whose data is not on the simulated disk`,
          remedy: `Leave that fault out${properties.get(host) === POSTGRES ? ', or give this server engine: "seedbed" or "pglite"' : ""}.`,
        };
    return first;
  };
}
