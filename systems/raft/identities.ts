/**
 * Assigns member ids in groups with membership changes. An id belongs to one disk, so a host that has lost its disk
 * rejoins under an id that has never been used.
 */
import type { NodeId } from "./message.ts";

/**
 * Returns the member id for a disk that is formatted in this boot. `place` is the host's position, from 1, among
 * `count` hosts. In a host's first boot, the id equals its position.
 */
export function newIdAt(place: number, count: number, incarnation: number): NodeId {
  return place + count * (incarnation - 1);
}

/**
 * Returns the host on which a member runs, given the hosts in the order of their positions. Returns undefined for the
 * id 0, which means no member.
 */
export function hostOf<T>(hosts: readonly T[], id: NodeId): T | undefined {
  return id === 0 ? undefined : hosts[(id - 1) % hosts.length];
}
