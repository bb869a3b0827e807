/**
 * Finds the child processes of a scenario's hosts, so that faults can hit them. It also tells those faults when a child
 * is started or gets a message.
 */
import type { Control } from "../../../sim/control.ts";
import type { Machine } from "../../../sim/machine.ts";
import type { Machines } from "./machines.ts";
import type { MachineProcess } from "./process.ts";

const listeners = new WeakMap<Control, (child: MachineProcess) => void>();

/** Returns the process of the scenario from which a child or a thread descends. */
export function rootOf(process: MachineProcess): MachineProcess {
  return process.parent === null ? process : rootOf(process.parent);
}

/** Returns the running descendants of all boots of a host, including threads, oldest first. */
export function descendantsOf(processes: Iterable<MachineProcess>, host: string): MachineProcess[] {
  return [...processes].filter((each) => each.parent !== null && each.host.root.name === host);
}

/** Notes that a child process has been started, or that its parent has written to it. */
export function noteMessage(child: MachineProcess): void {
  listeners.get(child.machine.control)?.(child);
}

/**
 * Whenever a child process is started or written to, calls `onMessage` with the child's topmost ancestor, which is a
 * host of the scenario. Returns a function that lists a host's running child processes, and the one among them that was
 * most recently started or written to.
 */
export function watchChildren(
  control: Control,
  machines: Machines,
  onMessage: (root: MachineProcess) => void,
): (host: string) => { readonly all: readonly Machine[]; readonly latest: Machine | undefined } {
  const latest = new Map<string, Machine>();
  listeners.set(control, (child) => {
    latest.set(child.host.root.name, child.host);
    onMessage(rootOf(child));
  });
  return (host) => {
    const running = machines.all.flatMap(({ processes }) => [...processes]);
    const all = descendantsOf(running, host).flatMap((each) => (each.threadId === 0 ? each.host : []));
    return { all, latest: all.find((each) => each === latest.get(host)) };
  };
}
