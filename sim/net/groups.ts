/** Broadcast and multicast: one datagram for each host that listens, each on its own link and under its faults. */
import type { Address, DatagramOptions, DatagramSocket, Net } from "../host.ts";

/** The sender of a datagram, and the broadcast or multicast address that it was sent to, if any. */
export type Origin = Address & { readonly group?: string };

export type GroupOptions<M> = Omit<DatagramOptions<M>, "onMessage"> & {
  readonly onMessage: (message: M, from: Origin) => void | Promise<void>;
  /** Asked when a datagram is sent to a group, in the event of its sender. A socket without it is in no group. */
  readonly hears?: (from: Origin) => boolean;
};

export type Group = {
  readonly group: string;
  readonly port: number;
  /** Whether the datagram may go to that host, which may be the sender's own. */
  readonly reaches: (host: string) => boolean;
};

export type GroupSocket<M> = DatagramSocket<M> & { sendToGroup(to: Group, message: M): void };

/** Only the network of a simulated host has groups. */
export function openWithGroups<M>(net: Net, options: GroupOptions<M>): GroupSocket<M> {
  return net.open(options) as GroupSocket<M>;
}
