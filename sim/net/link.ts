/**
 * Defines links, flows and packets, which represent the traffic on the simulated network.
 *
 * A link is one direction between two hosts, and is created for its first packet. A flow is a sequence of numbered
 * packets whose random draws share one key: the datagrams of a link, or one direction of one connection.
 */
import type { PlainData } from "../host.ts";
import { assertInvariant } from "../invariant.ts";
import type { ActiveFault, Consumer, EventId } from "../kernel.ts";
import type { DatagramPort, NetHost } from "./net-host.ts";
import type { LinkProperties } from "./properties.ts";
import type { Effective } from "./rule.ts";
import type { Snapshot } from "./snapshot.ts";

export type Link = {
  readonly from: NetHost;
  readonly to: NetHost;
  /**
   * A unique number for the link, which identifies it in the digest. It is also the tie key of its events, so packets
   * of one link that arrive at the same time keep their order.
   */
  readonly key: number;
  /** The flow that carries all datagrams of this link. */
  readonly flow: Flow;
  own: LinkProperties;
  effective: Effective;
  /** The time at which the link will have finished transmitting all queued bytes. */
  busyUntilUs: number;
  /**
   * The time at which the link would finish transmitting at its own bandwidth, without fault rules. Any delay beyond it
   * is an effect of a rule.
   */
  ownBusyUntilUs: number;
  /** The packets in transit on this link. Invariant: inFlight[i].slot === i. */
  readonly inFlight: Packet[];
  /** The packets that a hold is keeping back, in the order in which they were held. */
  held: Packet[];
  /** How many connections were opened in this direction. */
  connectionCount: number;
  /** The flow for RST segments that belong to no connection. Null until the first one is sent. */
  strays: Flow | null;
  /**
   * Caches the socket to which the link's last datagram went, because most datagrams of a link go to the same socket.
   * It may have been closed since.
   */
  lastPort: DatagramPort | null;
};

export type Flow = {
  readonly link: Link;
  /** A small number that identifies the flow within a run. Fault rules use it to track bursts for each flow. */
  readonly number: number;
  readonly consumer: Consumer;
  nextOrdinal: number;
  /**
   * The highest ordinal of the flow's packets that have arrived. A packet with a lower ordinal that arrives later was
   * overtaken.
   */
  highestArrived: number;
  /**
   * If true, a packet never arrives before an earlier packet of the flow, unless reordering is configured or injected.
   */
  readonly isOrdered: boolean;
  lastArriveUs: number;
};

/** The interface through which the wire hands packets to their protocol: datagrams or connections. */
export type Protocol = {
  /** Schedules the packet's arrival at `packet.arriveUs`, and returns the ID of that event. */
  schedule(packet: Packet): EventId;
  /** True if a socket at the destination would receive the packet if it arrived now. */
  isAwaited(packet: Packet): boolean;
  dropped?(packet: Packet): void;
  /** Returns the fields that describe the packet in trace records. */
  describe(packet: Packet): { readonly [key: string]: PlainData };
};

export type Packet = {
  readonly protocol: Protocol;
  readonly flow: Flow;
  readonly ordinal: number;
  readonly sizeBytes: number;
  readonly isCopy: boolean;
  /** The datagram's message, or the segment of a connection. */
  readonly payload: unknown;
  /** For a datagram, the socket that sent it; `port` is the destination port. Null for a segment of a connection. */
  readonly sender: DatagramPort | null;
  readonly port: number;
  /**
   * A copy of the datagram's message from the time of sending, because the sender may change `payload` later. Null for
   * segments, and in runs that do not copy messages.
   */
  snapshot: Snapshot | null;
  /** True once the packet's arrival has been reported to the fault triggers. */
  isOffered: boolean;
  sentUs: number;
  arriveUs: number;
  event: EventId;
  /** The packet's index in `link.inFlight`, or -1 if it is not in flight. */
  slot: number;
  isDamaged: boolean;
  /** Maximum number of bits that are flipped if the packet is corrupted. */
  damageBitsMax: number;
  /** The faults that delayed or duplicated this packet. Each counts an effect when the packet arrives. */
  credits: ActiveFault[] | null;
  damageFault: ActiveFault | null;
  /** The fault that counts an effect if a later packet overtakes this one, or null. */
  reorderFault: ActiveFault | null;
  /** The fault that last held this packet, or null. */
  holdFault: ActiveFault | null;
};

const KEY_STRIDE = 65_536;

export function linkKey(fromIndex: number, toIndex: number): number {
  return (fromIndex * KEY_STRIDE + toIndex) | 0;
}

export function makeLink(
  from: NetHost,
  to: NetHost,
  own: LinkProperties,
  effective: Effective,
  datagrams: FlowStart,
): Link {
  const link: { -readonly [K in keyof Link]: Link[K] } = {
    from,
    to,
    key: linkKey(from.index, to.index),
    flow: undefined as unknown as Flow, // Set below, because the link and its flow refer to each other.
    own,
    effective,
    busyUntilUs: 0,
    ownBusyUntilUs: 0,
    inFlight: [],
    held: [],
    connectionCount: 0,
    strays: null,
    lastPort: null,
  };
  link.flow = makeFlow(link, datagrams, false);
  return link;
}

export type FlowStart = { readonly number: number; readonly consumer: Consumer };

export function makeFlow(link: Link, start: FlowStart, isOrdered: boolean): Flow {
  return {
    link,
    number: start.number,
    consumer: start.consumer,
    nextOrdinal: 0,
    highestArrived: -1,
    isOrdered,
    lastArriveUs: 0,
  };
}

/**
 * Placeholder for the times and the event ID of a packet. It is not an integer, so that V8 stores these fields as
 * floating point from the start. Their values outgrow V8's small integers during a run, and changing the layout then
 * costs 1 us per packet (measured).
 */
const NOT_YET = -0.5;

/** Creates a packet, by default with the next ordinal of its flow. */
export function makePacket(
  protocol: Protocol,
  flow: Flow,
  sizeBytes: number,
  payload: unknown,
  sender: DatagramPort | null,
  port: number,
  ordinal: number = flow.nextOrdinal++,
): Packet {
  return {
    protocol,
    flow,
    ordinal,
    sizeBytes,
    isCopy: false,
    payload,
    sender,
    port,
    snapshot: null,
    isOffered: false,
    sentUs: NOT_YET,
    arriveUs: NOT_YET,
    event: NOT_YET,
    slot: -1,
    isDamaged: false,
    damageBitsMax: 0,
    credits: null,
    damageFault: null,
    reorderFault: null,
    holdFault: null,
  };
}

/**
 * Returns a duplicate of a packet. It does not use a spread, which would give the copy a different hidden class and
 * slow down every function that reads packets.
 */
export function copyPacket(packet: Packet): Packet {
  const { protocol, flow, sizeBytes, payload, sender, port, ordinal, credits } = packet;
  const copy = makePacket(protocol, flow, sizeBytes, payload, sender, port, ordinal);
  return Object.assign(copy, packet, { isCopy: true, credits: credits === null ? null : [...credits] });
}

export function addToFlight(link: Link, packet: Packet): void {
  packet.slot = link.inFlight.length;
  link.inFlight.push(packet);
}

/** Removes a packet from its link's `inFlight` list, by moving the list's last packet into its slot. */
export function removeFromFlight(packet: Packet): void {
  const { inFlight } = packet.flow.link;
  const last = inFlight.pop()!; // The list contains at least this packet.
  if (last !== packet) {
    inFlight[packet.slot] = last;
    last.slot = packet.slot;
  }
  packet.slot = -1;
}

/** Throws if the `slot` of a packet in flight differs from its index in the link's list. */
export function assertFlight({ inFlight, from, to }: Link): void {
  inFlight.forEach(({ slot }, i) => {
    assertInvariant(slot === i, `packet ${i} in flight from ${from.name} to ${to.name} is in slot ${slot}`);
  });
}

export function credit(packet: Packet, fault: ActiveFault | null): void {
  if (fault === null) return;
  if (packet.credits === null) packet.credits = [fault];
  else packet.credits.push(fault);
}
