/** Determines from the profile which hosts each fault kind can affect. */
import { CONNECTION_KINDS } from "../../kinds/connections.ts";
import { type FaultKind, familyOf, isLasting, KINDS, KNOWN_KINDS } from "../../kinds/registry.ts";
import { isServerKind, SERVER_NEEDS } from "../../kinds/servers.ts";
import type { Fault } from "../../plan.ts";
import { CLIENTS, gapUsOf, type HostProfile, type Profile, type ProfiledPoint } from "./profile.ts";
import { isSpared, type Reach } from "../../reach.ts";

export type Cluster = Reach & {
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly profile: Pick<Profile, "hosts" | "busyHosts" | "loadMax">;
  /** The only node or client that may suffer permanent damage; null if none may. */
  readonly damaged: string | null;
};

/** A fault kind together with the hosts that it can affect. The hosts are either all nodes or all clients. */
export type Candidate = { readonly kind: FaultKind; readonly hosts: readonly string[]; readonly isOnClients: boolean };

const ON_CONNECTIONS: readonly FaultKind[] = [...CONNECTION_KINDS, "clean-close", "reader-stall"];
/** Fault kinds that affect only datagrams, because TCP hides them from the program. */
const ON_DATAGRAMS: readonly FaultKind[] = ["duplicate"];

export function candidatesOf(cluster: Cluster): Candidate[] {
  return KNOWN_KINDS.flatMap((kind) =>
    [cluster.nodes, cluster.clients].map((all, i) => ({
      kind,
      hosts: all.filter((host) => canAffect(cluster, kind, host)),
      isOnClients: i === 1,
    })),
  ).filter(({ hosts }) => hosts.length > 0);
}

export function isAllowed({ nodes, kinds, clientKinds = [], spared }: Cluster, kind: FaultKind, host: string): boolean {
  return (nodes.includes(host) ? kinds : clientKinds).includes(kind) && !isSpared(spared, kind, host);
}

export function canAffect(cluster: Cluster, kind: FaultKind, host: string): boolean {
  if (!isAllowed(cluster, kind, host) || (isLasting(kind) && host !== cluster.damaged)) return false;
  return lackOf(profileOf(cluster, host), kind) === null && isShown(cluster, kind, host);
}

/**
 * Returns what a host would have to do for this fault kind to affect it, such as "use a TCP connection". Returns null
 * if the host already does that.
 */
export function lackOf(profile: HostProfile, kind: FaultKind): string | null {
  if (isServerKind(kind)) return profile.serverFaults?.includes(kind) ? null : SERVER_NEEDS[kind];
  if (ON_CONNECTIONS.includes(kind)) return profile.hasConnections ? null : "use a TCP connection";
  if (ON_DATAGRAMS.includes(kind)) return profile.hasDatagrams ? null : "exchange datagrams";
  if (familyOf(kind) === "network") return profile.peers.length > 0 ? null : "exchange messages";
  return familyOf(kind) !== "disk" || profile.points.some(isWrite) ? null : "write to a disk after start-up";
}

/**
 * True if the fault's effect can become visible on this host. False for a disk fault that is visible only after a
 * crash, if the host may not have such a crash.
 */
export function isShown(cluster: Cluster, kind: FaultKind, host: string): boolean {
  return KINDS[kind].shownBy === undefined || crashesOf(cluster, kind, host).length > 0;
}

/** Returns the kinds of crash that this host may have and that would expose the effect of the given disk fault. */
export function crashesOf(cluster: Cluster, kind: FaultKind, host: string): FaultKind[] {
  const crashes = (KINDS[kind].pairs ?? []).map(([second]) => second);
  return [...crashes, "power-loss" as const].filter((crash) => canAffect(cluster, crash, host));
}

/**
 * Returns the profile of a host. All clients share one profile. A node that was not in the profiled run gets the
 * profile of the last node that was.
 */
export function profileOf({ profile: { hosts }, nodes }: Cluster, host: string): HostProfile {
  if (!nodes.includes(host)) return hosts[CLIENTS] ?? IDLE;
  const known = Object.hasOwn(hosts, host) ? host : nodes.findLast((node) => Object.hasOwn(hosts, node));
  return known === undefined ? IDLE : hosts[known]!;
}

const IDLE: HostProfile = { timeoutsUs: [], points: [], peers: [], hasConnections: false, hasDatagrams: false };

/**
 * True if the cluster is a mesh: it has at least three nodes, and each exchanges messages with at least two others.
 * Roles then vary between runs, and partitions can have different shapes.
 */
export function isMesh(cluster: Cluster): boolean {
  const peersOf = (node: string): number => profileOf(cluster, node).peers.filter((peer) => peer !== CLIENTS).length;
  return cluster.nodes.length >= 3 && cluster.nodes.every((node) => peersOf(node) >= 2);
}

/**
 * Returns the mean time between the host's messages (for a network fault) or disk writes (for a disk fault). Returns
 * null for other fault kinds, or if there is no such traffic.
 */
export function trafficGapUs(cluster: Cluster, kind: FaultKind, host: string): number | null {
  const family = familyOf(kind);
  if (family !== "network" && family !== "disk") return null;
  const gapUs = gapUsOf(profileOf(cluster, host), family === "disk" ? isWrite : ({ on }) => on === "message");
  return Number.isFinite(gapUs) ? gapUs : null;
}

/** How long the `reset` fault of `offline` waits for a connection to reset. */
const RESET_US = 10_000;

/** Returns faults that make the host lose its connections and prevent new ones, like a device without a network. */
export function offline(host: string, { atUs, forUs }: { readonly atUs: number; readonly forUs: number }): Fault[] {
  return [
    { kind: "partition", shape: "isolate", hosts: [host], cutClients: true, atUs, forUs },
    { kind: "reset", hosts: [host], atUs, forUs: Math.min(forUs, RESET_US) },
  ];
}

export function isWrite({ on, name }: ProfiledPoint): boolean {
  return on === "disk" && (name === "write" || name === "append");
}
