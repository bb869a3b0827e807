/**
 * Handles the fault kinds that a ready workload enables by default for certain hosts, such as "kill" for a host that
 * keeps data in files. They affect only how plans are drawn, so a stored plan runs the same with or without a profile.
 */
import { CLIENTS, type Profile } from "./draw/fitted/profile.ts";
import type { FaultKind } from "./kinds/registry.ts";
import type { Fault, Plan } from "./plan.ts";
import { type AddedKinds, allAddedKinds, hostsOf, type Reach, sparingAlso } from "./reach.ts";

type Adding = Reach & { readonly addedKinds?: AddedKinds; readonly profile?: Profile };

/** Returns `added` with only the entries that `isKept` accepts. */
export function addedWhere(added: AddedKinds, isKept: (kind: FaultKind, host: string) => boolean): AddedKinds {
  const kept = (host: string) => Object.entries(added[host]!).filter(([kind]) => isKept(kind as FaultKind, host));
  return Object.fromEntries(Object.keys(added).map((host) => [host, Object.fromEntries(kept(host))]));
}

function gets({ addedKinds, profile }: Adding, kind: FaultKind, host: string): boolean {
  const when = addedKinds?.[host]?.[kind];
  return when === "learned" ? profile?.hosts[host]?.needs?.includes(kind) === true : when !== undefined;
}

/** Returns the fault kinds that plans may draw, and their hosts: the declared kinds plus the policy's `addedKinds`. */
export function withAddedKinds(policy: Adding, nodes: readonly string[]): Reach {
  let { kinds, clientKinds, spared } = policy;
  for (const kind of allAddedKinds(policy.addedKinds)) {
    if (gets(policy, kind, CLIENTS)) clientKinds = [...(clientKinds ?? []), kind];
    const others = nodes.filter((node) => !gets(policy, kind, node));
    if (others.length === nodes.length) continue;
    kinds = [...kinds, kind];
    if (others.length > 0) spared = sparingAlso(spared, kind, others);
  }
  return { kinds, ...(clientKinds && { clientKinds }), ...(spared && { spared }) };
}

/**
 * Restricts each fault of a kind in `addedKinds` to the nodes for which that kind is enabled. A target such as "one"
 * could resolve to any node during the run, so it is replaced by an enabled node. The client names and targets in
 * `ofClients` are left unchanged.
 */
export function onAddedHosts(plan: Plan, policy: Adding, nodes: readonly string[], ofClients: readonly string[]): Plan {
  const pinned = (fault: Fault, index: number): Fault => {
    const getting = nodes.filter((node) => gets(policy, fault.kind, node));
    if (getting.length === 0 || getting.length === nodes.length) return fault;
    const pin = (entry: string): string[] => {
      if (getting.includes(entry) || ofClients.includes(entry)) return [entry];
      return entry === "all" ? getting : [getting[index % getting.length]!];
    };
    return { ...fault, hosts: [...new Set((hostsOf(fault) ?? ["all"]).flatMap(pin))] } as Fault;
  };
  return { ...plan, faults: plan.faults.map(pinned) };
}
