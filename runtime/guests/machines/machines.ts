/** The machines of one run. Each boot of a host becomes a process of one of them. */
import type { Control } from "../../../sim/control.ts";
import type { Machine } from "../../../sim/machine.ts";
import { SharedMachine } from "./machine.ts";
import type { MachineProcess } from "./process.ts";
import { Reordering } from "./reordering.ts";

/** The hosts of each machine, by the machine's name. A host that is not listed has a machine of its own. */
export type MachineLayout = { readonly [machine: string]: readonly string[] };

const byControl: WeakMap<Control, Machines> = new WeakMap();

export function machinesOf(control: Control): Machines | undefined {
  return byControl.get(control);
}

export class Machines {
  readonly reordering: Reordering;
  readonly #control: Control;
  readonly #layout: MachineLayout;
  readonly #onEndlessWait: (wait: string) => void;
  readonly #byName: Map<string, SharedMachine> = new Map();
  readonly #byHost: Map<string, SharedMachine> = new Map();

  /**
   * Create this object before the first host, and create each host with the result of `sharesWith(name)`.
   * `onEndlessWait` is called if a process waits for another process in a synchronous loop that never ends.
   */
  constructor(
    control: Control,
    layout: MachineLayout,
    onEndlessWait: (wait: string) => void,
    reordering: Reordering = new Reordering(),
  ) {
    this.reordering = reordering;
    this.#onEndlessWait = onEndlessWait;
    this.#control = control;
    this.#layout = layout;
    byControl.set(control, this);
    control.onLifecycle((host, change) => {
      if (change === "up") this.#machineOf(host).booted(control.host(host));
      else if (change === "down") this.processOf(host)?.ended();
      else if (change === "paused") for (const thread of this.processOf(host)?.otherThreads ?? []) thread.host.pause();
      else if (change === "resumed")
        for (const thread of this.processOf(host)?.otherThreads ?? []) thread.host.resume();
    });
  }

  get all(): readonly SharedMachine[] {
    return [...this.#byName.values()];
  }

  /** Returns the process that is running on a host, or undefined if the host is down. */
  processOf(host: string): MachineProcess | undefined {
    return this.#byHost.get(host)?.processOn(this.#control.host(host));
  }

  /** Returns a host that already exists on the same machine as the named host, or undefined if there is none. */
  sharesWith(host: string): Machine | undefined {
    const listed = Object.values(this.#layout).find((hosts) => hosts.includes(host));
    return this.#control.hosts.find(({ name }) => listed?.includes(name));
  }

  /** Returns one host for each listed machine, by the machine's name, so that programs can resolve those names. */
  get addresses(): { readonly [machine: string]: string } {
    return Object.fromEntries(
      Object.entries(this.#layout).flatMap(([name, [host]]) => {
        const first = this.sharesWith(host!); // A machine has at least one host.
        return first === undefined ? [] : [[name, first.name]];
      }),
    );
  }

  #machineOf(host: string): SharedMachine {
    const name = Object.keys(this.#layout).find((each) => this.#layout[each]!.includes(host)) ?? host;
    const machine =
      this.#byHost.get(host) ??
      this.all.find(({ nextOrigin }) => nextOrigin !== null) ??
      this.#byName.get(name) ??
      new SharedMachine(this.#control, name, this.reordering);
    machine.waits.onEndless = this.#onEndlessWait;
    this.#byHost.set(host, machine);
    this.#byName.set(machine.name, machine);
    return machine;
  }
}
