/**
 * Types for broadcast and multicast. Each listening host gets its own datagram, which travels on that host's link and
 * is subject to that link's faults.
 */
import type { Address, DatagramOptions, DatagramSocket, Net } from "../host.ts";

/** The sender of a datagram, and the broadcast or multicast address that it was sent to, if any. */
export type Origin = Address & { readonly group?: string };

export type GroupOptions<M> = Omit<DatagramOptions<M>, "onMessage"> & {
  readonly onMessage: (message: M, from: Origin) => void | Promise<void>;
  /**
   * Returns true if this socket receives a datagram sent to the group `from.group`. It is called during the sender's
   * event. A socket without it is in no group.
   */
  readonly hears?: (from: Origin) => boolean;
};

export type Group = {
  readonly group: string;
  readonly port: number;
  /** Returns true if the datagram may be delivered to `host`, which may be the sender's own host. */
  readonly reaches: (host: string) => boolean;
};

export type GroupSocket<M> = DatagramSocket<M> & { sendToGroup(to: Group, message: M): void };

/** Opens a datagram socket that supports broadcast and multicast. `net` must belong to a simulated host. */
export function openWithGroups<M>(net: Net, options: GroupOptions<M>): GroupSocket<M> {
  return net.open(options) as GroupSocket<M>;
}
