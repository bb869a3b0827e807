/**
 * The fault kinds that a ready workload adds for single hosts, because any program of their kind must survive them. They
 * widen only what plans may draw, so a stored plan runs alike with and without a profile.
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
  return when === "always" || (when === "learned" && profile?.hosts[host]?.needs?.includes(kind) === true);
}

/** Returns the kinds and hosts from which plans are drawn: the declared ones, and those that are added. */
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
 * Keeps the faults of an added kind away from the nodes that do not get it. A target such as "one" is resolved only
 * during the run, so it is replaced by a node. `ofClients` lists the clients and their targets.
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
