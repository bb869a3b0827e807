/**
 * Notifies a program when its host is cut off from all other hosts, and when that ends, as the operating system of a
 * mobile device does.
 */
import type { Net } from "../host.ts";
import type { ActiveFault, EventKind, Incarnation, Kernel } from "../kernel.ts";
import type { Topology } from "./topology.ts";

type Listener = (isIsolated: boolean) => void;

const CHANGE: EventKind = { name: "net.isolation", sync: false, run: (check) => (check as () => void)() };

const watchers = new WeakMap<Net, (listener: Listener) => boolean>();

/**
 * Returns whether the host is cut off from all other hosts now. `listener` is called at each later change, in an event
 * of the current boot.
 */
export function watchIsolation(net: Net, listener: Listener): boolean {
  const watch = watchers.get(net);
  if (watch === undefined) throw new TypeError("Only the network of a simulated host can report that it is offline.");
  return watch(listener);
}

/** Enables `watchIsolation` for `net`, and returns `net`. */
export function withIsolation(net: Net, kernel: Kernel, topology: Topology, owner: Incarnation): Net {
  const host = topology.hostAt(owner.hostIndex);
  const observe = (): boolean => {
    const rules = topology.rulesThatIsolate(host);
    for (const fault of new Set<ActiveFault | null>(rules.map((rule) => rule.fault)))
      if (fault !== null) kernel.effect(fault);
    return rules.length > 0;
  };
  watchers.set(net, (listener) => {
    let isIsolated = observe();
    const hasChanged = (): boolean => topology.rulesThatIsolate(host).length > 0 !== isIsolated;
    const check = (): void => {
      if (!hasChanged()) return;
      isIsolated = observe();
      listener(isIsolated);
    };
    const onRules = (): void => {
      if (host.incarnation !== owner) topology.ruleListeners.delete(onRules);
      else if (hasChanged())
        kernel.at(kernel.nowUs, { owner, kind: CHANGE, a: check, b: null, isSync: false, tieKey: 0 });
    };
    topology.ruleListeners.add(onRules);
    return isIsolated;
  });
  return net;
}
