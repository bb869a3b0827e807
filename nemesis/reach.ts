/** Which hosts the faults of a scenario may hit: the kinds that reach its clients, and the hosts that it spares. */
import { BUSIEST } from "./execute/busiest.ts";
import { type FaultKind, KNOWN_KINDS } from "./kinds/registry.ts";
import type { Fault } from "./plan.ts";

/** Hosts that no fault targets, or for each host the kinds that do not target it. */
export type Spared = readonly string[] | { readonly [host: string]: readonly FaultKind[] };

export type Reach = {
  readonly kinds: readonly FaultKind[];
  readonly clientKinds?: readonly FaultKind[];
  readonly spared?: Spared;
};

/** The kinds that reach a node or a client. */
export function allKindsOf({ kinds, clientKinds }: Reach): readonly FaultKind[] {
  return clientKinds === undefined ? kinds : [...new Set([...kinds, ...clientKinds])];
}

/** The kinds that a plan may have. */
export function planKindsOf(reach: Reach & { readonly hasActions?: boolean }): readonly FaultKind[] {
  return reach.hasActions === true ? [...allKindsOf(reach), "action"] : allKindsOf(reach);
}

export function sparedHostsOf(spared: Spared = []): readonly string[] {
  return isList(spared) ? spared : Object.keys(spared);
}

export function isSpared(spared: Spared | undefined, kind: FaultKind, host: string): boolean {
  if (spared === undefined || kind === "action") return false;
  return isList(spared) ? spared.includes(host) : Object.hasOwn(spared, host) && spared[host]!.includes(kind);
}

/** `spared`, and these hosts from one more kind. */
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

/** The same fault on one host: partitions isolate it, network faults are on all of its links. */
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

/** Like `onHost`, but a partition cuts the host off from clients too, and one that is one-way stays so. */
export function onHostAlone(fault: Fault, host: string): Fault {
  if (fault.kind !== "partition") return onHost(fault, host);
  return { ...(fault.shape === "one-way" ? fault : onHost(fault, host)), hosts: [host], cutClients: true } as Fault;
}

function isList(spared: Spared): spared is readonly string[] {
  return Array.isArray(spared);
}
