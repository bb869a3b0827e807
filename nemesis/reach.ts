/**
 * Determines which hosts a scenario's faults may target, given the fault kinds allowed for clients and the hosts that
 * are spared.
 */
import { BUSIEST } from "./execute/busiest.ts";
import { type FaultKind, KNOWN_KINDS } from "./kinds/registry.ts";
import type { Fault } from "./plan.ts";

/**
 * The hosts that faults must not target: either a list of hosts that are spared from all faults, or for each host the
 * fault kinds from which it is spared.
 */
export type Spared = readonly string[] | { readonly [host: string]: readonly FaultKind[] };

export type Reach = {
  readonly kinds: readonly FaultKind[];
  readonly clientKinds?: readonly FaultKind[];
  readonly spared?: Spared;
};

/**
 * The fault kinds that a test gets by default for each node, and under the name "clients" for all clients (added.ts). A
 * kind is enabled "always", or because the test calls the host "durable", or it is "learned": enabled only if a trial
 * shows that the host needs it.
 */
export type AddedKinds = {
  readonly [host: string]: { readonly [kind in FaultKind]?: "always" | "durable" | "learned" };
};

export function allAddedKinds(added: AddedKinds = {}): FaultKind[] {
  return [...new Set(Object.values(added).flatMap((kinds) => Object.keys(kinds) as FaultKind[]))];
}

/** Returns the fault kinds that are allowed on nodes or on clients. */
export function allKindsOf({ kinds, clientKinds }: Reach): readonly FaultKind[] {
  return clientKinds === undefined ? kinds : [...new Set([...kinds, ...clientKinds])];
}

/**
 * Returns the fault kinds that a plan may contain: those allowed on nodes or clients, those that may be added, and
 * "action" if `hasActions` is set.
 */
export function planKindsOf(
  reach: Reach & { readonly hasActions?: boolean; readonly addedKinds?: AddedKinds },
): readonly FaultKind[] {
  const all = [...new Set([...allKindsOf(reach), ...allAddedKinds(reach.addedKinds)])];
  return reach.hasActions === true ? [...all, "action"] : all;
}

export function sparedHostsOf(spared: Spared = []): readonly string[] {
  return isList(spared) ? spared : Object.keys(spared);
}

export function isSpared(spared: Spared | undefined, kind: FaultKind, host: string): boolean {
  if (spared === undefined || kind === "action") return false;
  return isList(spared) ? spared.includes(host) : Object.hasOwn(spared, host) && spared[host]!.includes(kind);
}

/** Returns a copy of `spared` in which the given hosts are also spared from `kind`. */
export function sparingAlso(spared: Spared | undefined, kind: FaultKind, hosts: readonly string[]): Spared {
  const kindsOf = (host: string): FaultKind[] =>
    KNOWN_KINDS.filter((each) => isSpared(spared, each, host) || (each === kind && hosts.includes(host)));
  return Object.fromEntries([...sparedHostsOf(spared), ...hosts].map((host) => [host, kindsOf(host)]));
}

/** Removes the faults that name only spared hosts, so that they do not count as faults that were not injected. */
export function withoutSpared(faults: readonly Fault[], spared: Spared | undefined, nodes: readonly string[]): Fault[] {
  return faults.filter((fault) => {
    const named = hostsOf(fault)?.flatMap((entry) => (NODE_TARGETS.includes(entry) ? nodes : [entry]));
    return named === undefined || named.some((host) => !isSpared(spared, fault.kind, host));
  });
}

export function hostsOf(fault: Fault): readonly string[] | undefined {
  return "hosts" in fault ? fault.hosts : undefined;
}

const NODE_TARGETS: readonly string[] = ["all", "majority", "minority", "one", "another", BUSIEST];

/**
 * Returns the fault retargeted at one host. A partition then isolates that host, and another network fault applies to
 * that host's links.
 */
export function onHost(fault: Fault, host: string): Fault {
  const { atUs, when, forUs } = fault;
  const time = { ...(atUs === undefined ? {} : { atUs }), ...(when === undefined ? {} : { when }), forUs };
  if (fault.kind === "partition") return { kind: "partition", ...time, shape: "isolate", hosts: [host] };
  if ("links" in fault && fault.links !== undefined) {
    const { links: _links, ...rest } = fault;
    return { ...rest, hosts: [host] } as Fault;
  }
  return { ...fault, hosts: [host] } as Fault;
}

/**
 * Retargets a fault at one host, like `onHost`. A partition also cuts the host off from clients, and a one-way
 * partition stays one-way.
 */
export function onHostAlone(fault: Fault, host: string): Fault {
  if (fault.kind !== "partition") return onHost(fault, host);
  return { ...(fault.shape === "one-way" ? fault : onHost(fault, host)), hosts: [host], cutClients: true } as Fault;
}

function isList(spared: Spared): spared is readonly string[] {
  return Array.isArray(spared);
}
