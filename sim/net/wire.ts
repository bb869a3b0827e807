/**
 * Decides the fate of every packet, once when it is sent and again when it would arrive.
 *
 * At sending, it applies loss, blocks, capacity, corruption, duplication and the travel time (queueing at the
 * bandwidth, latency, delays, reordering). At arrival, a block drops the packet and a hold keeps it. Every draw is
 * keyed by (flow, ordinal, purpose), so one packet's fate does not affect another's unless they share a queue.
 *
 * A fault counts an effect only if it is observable: for a lost packet, if a socket would have received it; for a late
 * packet or a duplicate, when it arrives; for a reordered packet, when another has overtaken it.
 */
import { FATE_LOST } from "../fates.ts";
import { scale } from "../hash.ts";
import { type ActiveFault, type Kernel, PURPOSE } from "../kernel.ts";
import { fingerprintOf } from "../tape.ts";
import { drawLatencyUs, type LatencyPurposes, rangeOf } from "./latency.ts";
import { addToFlight, copyPacket, credit, type Link, type Packet, removeFromFlight } from "./link.ts";
import type { NetHost } from "./net-host.ts";
import { type CompiledOdds, type Effective, hits, type Rule } from "./rule.ts";
import type { Segment } from "./segment.ts";
import type { Topology } from "./topology.ts";
import { delayUsBy } from "./delays.ts";

/** Maximum number of packets that a hold keeps on one link. Further packets are dropped. */
export const HELD_PACKETS_MAX = 16_384;

export type DropReason =
  | "loss"
  | "block"
  | "capacity"
  | "held-overflow"
  | "closed"
  | "damaged"
  | "waiting-overflow"
  | "crash"
  | "no-host"
  | "choice"
  | "broken";

/**
 * The number that represents each reason for dropping a packet in the digest. Never renumber them, because stored
 * digests would change.
 */
const DROP_CODE: { readonly [reason in DropReason]: number } = {
  loss: 1,
  block: 2,
  capacity: 3,
  "held-overflow": 4,
  closed: 5,
  damaged: 6,
  "waiting-overflow": 7,
  crash: 8,
  "no-host": 9,
  choice: 10,
  broken: 11,
};

const LATENCY: LatencyPurposes = { usual: PURPOSE.netLatency, tail: PURPOSE.netLatencyTail };
const COPY_LATENCY: LatencyPurposes = { usual: PURPOSE.netDuplicateLatency, tail: PURPOSE.netDuplicateTail };

type RateName = "loss" | "duplicate" | "corrupt" | "reorder";

export class Wire {
  /**
   * Functions that are called for each arriving packet (held.ts). A filter that holds the packet back returns the
   * responsible fault, and otherwise null.
   */
  readonly filters: ((packet: Packet) => ActiveFault | null)[] = [];
  readonly #kernel: Kernel;

  constructor(kernel: Kernel, topology: Topology) {
    this.#kernel = kernel;
    topology.onReleased = this.#release.bind(this);
  }

  /** Sends a packet: either drops it now, or schedules its arrival. */
  transmit(packet: Packet): void {
    if (!packet.flow.link.from.incarnation?.holds?.(this.#leave.bind(this, packet))) this.#leave(packet);
  }

  #leave(packet: Packet): void {
    if (this.#kernel.tape === undefined) this.#transmit(packet);
    else this.#transmitOnTape(packet);
  }

  #transmitOnTape(packet: Packet): void {
    const { sender, payload, snapshot, flow } = packet;
    const type = sender === null ? (payload as Segment).kind : (snapshot?.type ?? sender.codec.typeOf(payload));
    const fingerprint = fingerprintOf((sender === null ? (payload as Segment).bytes : snapshot?.content) ?? "");
    const kind = `net/${flow.link.from.name}>${flow.link.to.name} ${type}`;
    this.#kernel.tape!.within(kind, fingerprint, this.#kernel.nowUs, () => this.#transmit(packet));
  }

  #latencyUs({ flow, ordinal, isCopy }: Packet, { latency }: Effective, purposes: LatencyPurposes): number {
    const { tape } = this.#kernel;
    const us = drawLatencyUs(this.#kernel, latency, flow.consumer, ordinal, purposes);
    return tape === undefined || isCopy ? us : tape.shifted(us, rangeOf(latency));
  }

  #transmit(packet: Packet): void {
    const { link } = packet.flow;
    const { effective } = link;
    packet.sentUs = this.#departureUs(link.from);
    const fate = this.#kernel.held(packet.flow.consumer, packet.ordinal, PURPOSE.netFate);
    if (fate !== null) {
      this.#transmitWithFate(packet, fate);
      return;
    }
    if (!effective.isPlain) {
      this.#transmitWithRules(packet, link, effective);
      return;
    }
    if (link.inFlight.length >= effective.capacity && !this.#makeRoom(packet, effective)) return;
    this.#depart(packet, packet.sentUs + this.#latencyUs(packet, effective, LATENCY), 0);
  }

  /**
   * Returns the time at which a packet leaves its host. After a blocking call or a pause inside a callback, the program's
   * clocks show the end of that wait, and a packet that left earlier could carry a time from the future. On a shared
   * machine, `holds` has already delayed the packet.
   */
  #departureUs({ incarnation }: NetHost): number {
    const { nowUs } = this.#kernel;
    return incarnation?.holds === undefined ? Math.max(nowUs, incarnation?.busyUntilUs ?? 0) : nowUs;
  }

  /**
   * Called when a packet reaches its destination. Returns true if the protocol should process it, and false if a block
   * has dropped it or a hold has kept it.
   */
  land(packet: Packet): boolean {
    removeFromFlight(packet);
    const { flow } = packet;
    const { effective } = flow.link;
    if (!effective.isPlain) {
      if (effective.block !== null) {
        this.#kernel.mark("net.cut-in-flight");
        this.dropBy(packet, "block", effective.block.fault);
        return false;
      }
      if (effective.hold !== null) {
        this.#hold(packet, flow.link, effective.hold);
        return false;
      }
    }
    for (let i = 0; i < this.filters.length; i++) {
      const fault = this.filters[i]!(packet);
      if (fault === null) continue;
      this.#noteHeld(packet, fault);
      return false;
    }
    if (packet.ordinal < flow.highestArrived) {
      if (packet.reorderFault !== null && packet.protocol.isAwaited(packet)) this.#kernel.effect(packet.reorderFault);
    } else flow.highestArrived = packet.ordinal;
    return true;
  }

  /** Counts an effect for each fault that delayed or duplicated the packet. Call it when the packet is delivered. */
  creditArrival(packet: Packet): void {
    if (packet.credits === null) return;
    for (const fault of packet.credits) this.#kernel.effect(fault);
  }

  drop(packet: Packet, reason: DropReason): void {
    const kernel = this.#kernel;
    const { link } = packet.flow;
    kernel.note(link.key ^ Math.imul(DROP_CODE[reason], 0x9e3779b1));
    kernel.note(packet.ordinal);
    packet.protocol.dropped?.(packet);
    if (!kernel.isTracing) return;
    const { protocol, ordinal } = packet;
    kernel.trace("net.drop", link.from.name, { to: link.to.name, ordinal, reason, ...protocol.describe(packet) });
  }

  /**
   * Drops a packet because of a fault. That counts as an effect of the fault if a socket would have received the
   * packet.
   */
  dropBy(packet: Packet, reason: DropReason, fault: ActiveFault | null): void {
    if (fault !== null && packet.protocol.isAwaited(packet)) this.#kernel.effect(fault);
    this.#noteFate(packet, fault, FATE_LOST);
    this.drop(packet, reason);
  }

  /**
   * Reschedules the arrivals of the packets in flight to `host` that `shallMove` selects. This is needed when their
   * events belong to a boot that has ended.
   */
  rescheduleArrivals(host: NetHost, shallMove: (packet: Packet) => boolean): void {
    for (const link of host.linksIn) {
      for (const packet of link.inFlight) {
        if (!shallMove(packet)) continue;
        this.#kernel.cancel(packet.event);
        packet.event = packet.protocol.schedule(packet);
      }
    }
  }

  #transmitWithFate(packet: Packet, fate: number): void {
    const { flow, ordinal, protocol } = packet;
    this.#advanceBursts(packet, flow.link.effective);
    if (fate === FATE_LOST) {
      this.drop(packet, "choice");
      return;
    }
    const { from, to } = flow.link;
    this.#kernel.trace("net.late", from.name, { to: to.name, ordinal, afterUs: fate, ...protocol.describe(packet) });
    this.#depart(packet, packet.sentUs + fate, 0);
  }

  /**
   * Records what a fault did to a packet. Duplicates are skipped, because they share their original's address and no
   * `Choice` can create one.
   */
  #noteFate(packet: Packet, fault: ActiveFault | null, bits: number): void {
    if (fault !== null && !packet.isCopy) this.#kernel.noteFate(fault, packet.flow.consumer, packet.ordinal, bits);
  }

  #noteLate(packet: Packet, fault: ActiveFault | null): void {
    this.#noteFate(packet, fault, Math.min(packet.arriveUs - packet.sentUs, FATE_LOST));
  }

  #hold(packet: Packet, link: Link, hold: Rule): void {
    if (link.held.length >= HELD_PACKETS_MAX) {
      this.#kernel.mark("net.held-overflow");
      this.dropBy(packet, "held-overflow", hold.fault);
      return;
    }
    link.held.push(packet);
    this.#noteHeld(packet, hold.fault);
  }

  #noteHeld(packet: Packet, fault: ActiveFault | null): void {
    const { link } = packet.flow;
    if (fault !== null && packet.protocol.isAwaited(packet)) this.#kernel.effect(fault);
    packet.holdFault = fault;
    // Record the held packet as lost. If it is released before the run ends, its delay is recorded instead.
    this.#noteFate(packet, fault, FATE_LOST);
    if (this.#kernel.isTracing) {
      this.#kernel.trace("net.hold", link.from.name, { to: link.to.name, ordinal: packet.ordinal });
    }
  }

  /** Lets the link's held packets arrive now, in the order in which they were held. */
  #release(link: Link): void {
    const { held } = link;
    link.held = [];
    for (const packet of held) this.arriveNow(packet);
  }

  arriveNow(packet: Packet): void {
    packet.arriveUs = this.#kernel.nowUs;
    this.#noteLate(packet, packet.holdFault);
    addToFlight(packet.flow.link, packet);
    packet.event = packet.protocol.schedule(packet);
  }

  #transmitWithRules(packet: Packet, link: Link, effective: Effective): void {
    if (this.#isDroppedAtOnce(packet, link, effective)) {
      this.#advanceBursts(packet, effective);
      return;
    }
    this.#damage(packet, effective);
    const delayUs = this.#delayUs(packet, effective);
    const copy = this.#copyOf(packet, effective);
    this.#departWithRules(packet, effective, delayUs, LATENCY);
    if (copy !== null && link.inFlight.length < effective.capacity) {
      this.#departWithRules(copy.packet, effective, delayUs + copy.lateUs, COPY_LATENCY);
    }
  }

  #isDroppedAtOnce(packet: Packet, link: Link, effective: Effective): boolean {
    if (this.#isLost(packet, effective)) return true;
    if (effective.block !== null) {
      this.dropBy(packet, "block", effective.block.fault);
      return true;
    }
    return link.inFlight.length >= effective.capacity && !this.#makeRoom(packet, effective);
  }

  /**
   * Advances the state of the correlated rates for a packet that skips the usual checks, such as a dropped one.
   * Dropping a packet then does not change what happens to later packets.
   */
  #advanceBursts(packet: Packet, effective: Effective): void {
    const { consumer, number } = packet.flow;
    for (const rule of effective.rules) {
      for (const [odds, purpose] of [
        [rule.corrupt, PURPOSE.netCorrupt],
        [rule.duplicate, PURPOSE.netDuplicate],
        [rule.reorder, PURPOSE.netReorder],
        [rule.delayOdds, PURPOSE.netDelayOdds],
      ] as const) {
        if (odds?.isCorrelated) hits(odds, this.#kernel.outcome(consumer, packet.ordinal, purpose), number);
      }
    }
  }

  #departWithRules(packet: Packet, effective: Effective, delayUs: number, purposes: LatencyPurposes): void {
    const { flow } = packet;
    const queuedUs = this.#queue(packet, effective);
    const latencyUs = this.#latencyUs(packet, effective, purposes);
    if (effective.stretching !== null) {
      const ownUs = drawLatencyUs(this.#kernel, effective.ownLatency, flow.consumer, packet.ordinal, purposes);
      if (latencyUs > ownUs) credit(packet, effective.stretching.fault);
    }
    this.#depart(packet, queuedUs + latencyUs + delayUs, packet.isCopy ? 0 : this.#reorderUs(packet, effective));
    this.#noteLate(packet, packet.reorderFault);
    if (packet.credits !== null) for (const fault of packet.credits) this.#noteLate(packet, fault);
  }

  #depart(packet: Packet, arriveUs: number, reorderUs: number): void {
    const { flow } = packet;
    let inOrderUs = arriveUs;
    if (flow.isOrdered) {
      if (inOrderUs < flow.lastArriveUs) inOrderUs = flow.lastArriveUs;
      flow.lastArriveUs = inOrderUs;
    }
    packet.arriveUs = inOrderUs + reorderUs;
    addToFlight(flow.link, packet);
    packet.event = packet.protocol.schedule(packet);
  }

  /**
   * Decides whether a packet is lost, duplicated, corrupted or reordered, depending on `rate`. Returns "own" if the
   * link's own rate applies, else the first rule that applies, or null. It advances the state of every correlated rule.
   */
  #matchRate(
    packet: Packet,
    effective: Effective,
    rate: RateName,
    purpose: number,
    ownBelow: number,
  ): Rule | "own" | null {
    let isAsked = ownBelow > 0;
    for (const rule of effective.rules) if (rule[rate] !== null) isAsked = true;
    if (!isAsked) return null;
    const outcome = this.#kernel.outcome(packet.flow.consumer, packet.ordinal, purpose);
    let first: Rule | null = null;
    for (const rule of effective.rules) {
      const odds: CompiledOdds | null = rule[rate];
      if (odds !== null && hits(odds, outcome, packet.flow.number)) first ??= rule;
    }
    return outcome < ownBelow ? "own" : first;
  }

  #isLost(packet: Packet, effective: Effective): boolean {
    const by = this.#matchRate(packet, effective, "loss", PURPOSE.netLoss, effective.lossBelow);
    if (by === null) return false;
    this.dropBy(packet, "loss", by === "own" ? null : by.fault);
    return true;
  }

  #damage(packet: Packet, effective: Effective): void {
    const by = this.#matchRate(packet, effective, "corrupt", PURPOSE.netCorrupt, effective.corruptBelow);
    if (by === null) return;
    packet.isDamaged = true;
    packet.damageBitsMax = (by === "own" ? undefined : by.props.corrupt?.bitsMax) ?? 32;
    packet.damageFault = by === "own" ? null : by.fault;
  }

  #copyOf(packet: Packet, effective: Effective): { readonly packet: Packet; readonly lateUs: number } | null {
    const by = this.#matchRate(packet, effective, "duplicate", PURPOSE.netDuplicate, effective.duplicateBelow);
    // Do not duplicate TCP segments. The receiver would discard the copy, so it could have no observable effect.
    if (by === null || packet.flow.isOrdered) return null;
    const copy = copyPacket(packet);
    if (by === "own") return { packet: copy, lateUs: 0 };
    credit(copy, by.fault);
    if (--by.copiesLeft === 0) by.duplicate = null;
    const delayUsMax = by.props.duplicate?.delayUsMax;
    if (delayUsMax === undefined) return { packet: copy, lateUs: 0 };
    const outcome = this.#kernel.outcome(packet.flow.consumer, packet.ordinal, PURPOSE.netDuplicateDelay);
    return { packet: copy, lateUs: scale(outcome, delayUsMax) };
  }

  /** Queues a packet at the link's bandwidth, and returns the time at which its last byte has been transmitted. */
  #queue(packet: Packet, effective: Effective): number {
    const { sentUs } = packet;
    if (effective.bytesPerSecond === 0) return sentUs;
    const { link } = packet.flow;
    const ownUs = effective.ownBytesPerSecond === 0 ? 0 : transmitUs(packet.sizeBytes, effective.ownBytesPerSecond);
    link.ownBusyUntilUs = Math.max(link.ownBusyUntilUs, sentUs) + ownUs;
    link.busyUntilUs = Math.max(link.busyUntilUs, sentUs) + transmitUs(packet.sizeBytes, effective.bytesPerSecond);
    if (effective.narrowing !== null && link.busyUntilUs > link.ownBusyUntilUs)
      credit(packet, effective.narrowing.fault);
    return link.busyUntilUs;
  }

  #delayUs(packet: Packet, effective: Effective): number {
    let sumUs = 0;
    for (const rule of effective.rules) {
      const delayUs = delayUsBy(this.#kernel, rule, packet);
      if (delayUs > 0) credit(packet, rule.fault);
      sumUs += delayUs;
    }
    return sumUs;
  }

  #reorderUs(packet: Packet, effective: Effective): number {
    const by = this.#matchRate(packet, effective, "reorder", PURPOSE.netReorder, effective.reorderBelow);
    if (by === null) return 0;
    const delayUsMax = by === "own" ? effective.reorderDelayUsMax : by.props.reorder!.delayUsMax;
    if (by !== "own") packet.reorderFault = by.fault;
    return 1 + scale(this.#kernel.outcome(packet.flow.consumer, packet.ordinal, PURPOSE.netReorderDelay), delayUsMax);
  }

  /**
   * Drops one packet because the link is full. Returns true if a packet in flight was dropped to make room, and false
   * if the new packet was dropped.
   */
  #makeRoom(packet: Packet, effective: Effective): boolean {
    const { flow } = packet;
    const { inFlight } = flow.link;
    const fault = inFlight.length < effective.ownCapacity ? (effective.crowding?.fault ?? null) : null;
    this.#kernel.mark("net.capacity");
    if (effective.overflow === "random") {
      const outcome = this.#kernel.outcome(flow.consumer, packet.ordinal, PURPOSE.netCapacity);
      const victim = inFlight[scale(outcome, inFlight.length + 1)];
      if (victim !== undefined) {
        this.#kernel.cancel(victim.event);
        removeFromFlight(victim);
        this.dropBy(victim, "capacity", fault);
        return true;
      }
    }
    this.dropBy(packet, "capacity", fault);
    return false;
  }
}

function transmitUs(sizeBytes: number, bytesPerSecond: number): number {
  return Math.ceil((sizeBytes * 1_000_000) / bytesPerSecond);
}
