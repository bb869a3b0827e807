/**
 * Ids of members where they come and go: a disk has an id of its own, so that a host whose disk was lost comes back as
 * a member that there never was.
 */
import type { NodeId } from "./message.ts";

type Place = { readonly id: NodeId };

/**
 * Who a disk is that is new in this boot of the host at `place` (1, 2, …) of `count`. On the first boots ids are places.
 */
export function newIdAt(place: number, count: number, incarnation: number): NodeId {
  return place + count * (incarnation - 1);
}

/** The host that a member runs on, of those whose ids are their places; undefined for 0, nobody. */
export function hostOf<T extends Place>(hosts: readonly T[], id: NodeId): T | undefined {
  return id === 0 ? undefined : hosts[(id - 1) % hosts.length];
}
