/**
 * Checks that the active views of all nodes form a symmetric, strongly connected graph.
 *
 * `overlayFault` checks one moment. While views change, a link may be one-sided for as long as a message travels, and
 * HalfLinkMonitor checks how long that lasts without faults. A protocol that fails to notify a dropped neighbour, and
 * relies on pings to repair the link, passes the first check but fails the second.
 */
import type { HostRecords, Listeners, Monitor } from "../monitor.ts";
import type { MembershipRecords, ViewRecord } from "./record.ts";
import { VIOLATIONS_MAX, type ViewViolation } from "./views.ts";

/** A running node and its neighbours. */
export type OverlayNode = { readonly host: string; readonly active: readonly string[] };

const NAMES_SHOWN_MAX = 6;

/** Describes a defect in the neighbour graph of the given running nodes, or returns null. */
export function overlayFault(nodes: readonly OverlayNode[]): string | null {
  const views = new Map(nodes.map(({ host, active }) => [host, new Set(active)]));
  for (const { host, active } of nodes) {
    const gone = active.find((peer) => !views.has(peer));
    if (gone !== undefined) return `${host} has neighbour ${gone}, which is not running`;
    const half = active.find((peer) => !views.get(peer)!.has(host)); // every peer has a view, as checked above
    if (half !== undefined) return `${host} has neighbour ${half}, but the link is one-way`;
  }
  return connectionFault(nodes);
}

/** Like overlayFault, but checks only that every node reaches every other through running neighbours. */
export function connectionFault(nodes: readonly OverlayNode[]): string | null {
  const [first] = nodes;
  if (first === undefined) return null;
  const forth = new Map(nodes.map(({ host, active }) => [host, active]));
  const back = new Map<string, string[]>(nodes.map(({ host }) => [host, []]));
  for (const { host, active } of nodes) for (const peer of active) back.get(peer)?.push(host);
  // Strongly connected: the first node reaches all, and all reach it.
  const reached = reach(first.host, forth);
  const reaching = reach(first.host, back);
  const unreached = nodes.filter(({ host }) => !reached.has(host)).map(({ host }) => host);
  if (unreached.length > 0)
    return `${first.host} reaches ${reached.size} of ${nodes.length} nodes, not ${list(unreached)}`;
  const lost = nodes.filter(({ host }) => !reaching.has(host)).map(({ host }) => host);
  return lost.length === 0 ? null : `${list(lost)} cannot reach ${first.host}`;
}

function reach(from: string, edges: ReadonlyMap<string, readonly string[]>): Set<string> {
  const seen = new Set([from]);
  // Breadth-first search: iterating a Set also visits the elements added during the loop.
  for (const host of seen) for (const peer of edges.get(host) ?? []) if (edges.has(peer)) seen.add(peer);
  return seen;
}

function list(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_SHOWN_MAX).join(", ");
  return names.length <= NAMES_SHOWN_MAX ? shown : `${shown} and ${names.length - NAMES_SHOWN_MAX} more`;
}

export type HalfLinkOptions = {
  /** How long a link between running nodes may be one-sided: a round trip plus processing time. */
  readonly lastsUsMax: number;
};

/**
 * Checks that no overlay link stays one-sided after `quiet` is called. Pass it every view record. A record from a new
 * boot implies that the node crashed.
 */
export class HalfLinkMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-half-links";
  readonly listens: Listeners<MembershipRecords & HostRecords> = {
    "membership.view": (record, { timeUs }) => this.observe(timeUs, record),
    "host.down": (host, { timeUs }) => this.down(timeUs, host),
    "host.paused": (host, { timeUs }) => this.down(timeUs, host),
  };
  readonly violations: ViewViolation[] = [];
  readonly #options: HalfLinkOptions;
  /** The neighbours of each running node. */
  readonly #views: Map<string, ReadonlySet<string>> = new Map();
  readonly #incarnations: Map<string, number> = new Map();
  /**
   * The time at which each one-sided link began, by the node that holds the link and then by the running neighbour that
   * lacks it.
   */
  readonly #half: Map<string, Map<string, number>> = new Map();
  #quietUs = Number.POSITIVE_INFINITY;

  constructor(options: HalfLinkOptions) {
    this.#options = options;
  }

  /** Call once faults have ended. Links that become one-sided later are checked. */
  quiet(timeUs: number): void {
    this.#quietUs = timeUs;
  }

  observe(timeUs: number, record: ViewRecord): void {
    const { host, incarnation } = record;
    if (this.#incarnations.get(host) !== incarnation) this.down(timeUs, host);
    this.#incarnations.set(host, incarnation);
    const before = this.#views.get(host);
    const after = new Set(record.active);
    this.#views.set(host, after);
    if (before === undefined) {
      // The host has just booted, so any node that still lists it as a neighbour now holds a one-sided link.
      for (const [other, view] of this.#views) if (view.has(host)) this.#updateLink(timeUs, other, host);
    }
    for (const peer of new Set([...(before ?? []), ...after])) {
      this.#updateLink(timeUs, host, peer);
      this.#updateLink(timeUs, peer, host);
    }
  }

  /** Call when a node crashes or pauses. Its links are not checked until it reports a view again. */
  down(timeUs: number, host: string): void {
    const view = this.#views.get(host);
    if (view === undefined) return;
    this.#views.delete(host);
    for (const peer of view) this.#updateLink(timeUs, host, peer);
    for (const other of [...this.#half.keys()]) this.#updateLink(timeUs, other, host);
  }

  /** Checks the links that are still one-sided at the end. */
  finish(timeUs: number): void {
    for (const [from, peers] of this.#half) for (const [to, sinceUs] of peers) this.#check(from, to, sinceUs, timeUs);
  }

  #updateLink(timeUs: number, from: string, to: string): void {
    const view = this.#views.get(to);
    const isHalf = view !== undefined && !view.has(from) && this.#views.get(from)?.has(to) === true;
    const peers = this.#half.get(from);
    const sinceUs = peers?.get(to);
    if (isHalf && sinceUs === undefined) {
      if (peers === undefined) this.#half.set(from, new Map([[to, timeUs]]));
      else peers.set(to, timeUs);
    } else if (!isHalf && peers !== undefined && sinceUs !== undefined) {
      peers.delete(to);
      if (peers.size === 0) this.#half.delete(from);
      this.#check(from, to, sinceUs, timeUs);
    }
  }

  #check(from: string, to: string, sinceUs: number, untilUs: number): void {
    const lastedUs = untilUs - sinceUs;
    const { lastsUsMax } = this.#options;
    if (sinceUs < this.#quietUs || lastedUs <= lastsUsMax || this.violations.length >= VIOLATIONS_MAX) return;
    const message = `${from} kept its one-way link to ${to} for ${lastedUs} us; the limit is ${lastsUsMax} us`;
    this.violations.push({ host: from, timeUs: untilUs, message });
  }
}
