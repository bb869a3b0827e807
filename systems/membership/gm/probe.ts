/**
 * Uses global membership to advise the overlay: which node to contact to heal a partition, and which node needs another
 * neighbour.
 *
 * The probe recommends one unreachable node at a time. That may be a node with a record, or a contact that was never
 * met, so that even clusters that never knew each other merge. It picks the node that it probed least recently. It
 * covers all of them once per `sweepUs`, but sends at most one probe per `probeUsMin`. Random choice would not do: two
 * nodes that know three contacts, one of them dead, could pick the dead contact for minutes. lashup does choose at
 * random, and inverts the ratio for its interval, so that an isolated node probes only once in ten minutes.
 */
import type { Host } from "../../../sim/host.ts";
import type { GlobalMembership, Routes } from "../membership.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { hasLeft } from "./record.ts";

export type ProbeOptions = {
  /** The shortest time between two probes of unreachable nodes. */
  readonly probeUsMin: number;
  /** Every unreachable node is probed once in this time, as far as `probeUsMin` allows. */
  readonly sweepUs: number;
  /** The nodes that every node knows from its configuration. */
  readonly contacts: readonly string[];
};

export const PROBE_DEFAULTS: Omit<ProbeOptions, "contacts"> = { probeUsMin: 12_000_000, sweepUs: 600_000_000 };

export type ProbeParts = {
  readonly host: Host;
  readonly overlay: Overlay;
  readonly gm: GlobalMembership;
  readonly routes: Routes;
};

export function startProbe(parts: ProbeParts, options: ProbeOptions): void {
  const { host, overlay, gm } = parts;
  // Skip nodes that have left, because they rejoin by themselves. Contacts are the exception: a contact may know no
  // other node.
  const isWanted = (node: string): boolean => !hasLeft(gm.record(node)) || options.contacts.includes(node);
  /** The time at which each node was last probed. */
  const askedUs = new Map<string, number>();
  let lastUs = Number.NEGATIVE_INFINITY;
  const probe = (): void => {
    const lost = lostNodes(parts, options.contacts).filter(isWanted);
    const nowUs = host.clock.monotonicUs();
    // Spread the probes over half of `sweepUs`, because each may be delayed by up to one period of the timer below.
    if (lost.length === 0 || nowUs - lastUs < options.sweepUs / 2 / lost.length) return;
    const sinceUs = (node: string): number => askedUs.get(node) ?? Number.NEGATIVE_INFINITY;
    const longestUs = Math.min(...lost.map(sinceUs));
    const node = host.random.pick(lost.filter((other) => sinceUs(other) === longestUs));
    // Drop old probe times, which no longer affect the order. Otherwise every name that the cluster ever had would
    // accumulate here.
    for (const [other, atUs] of askedUs) if (nowUs - atUs > 2 * options.sweepUs) askedUs.delete(other);
    lastUs = nowUs;
    askedUs.set(node, nowUs);
    host.observe("membership.recommended", () => node);
    overlay.recommend(node);
  };
  const schedule = (): void => {
    const onTime = (): void => {
      probe();
      schedule();
    };
    host.timers.after(options.probeUsMin * host.random.between(1, 2), onTime, { sync: true });
  };
  schedule();
  overlay.setShortViewSource(() => nodeWithShortView(parts));
}

/** Returns the unreachable nodes among those with a record, the contacts and the overlay's passive view, sorted. */
function lostNodes({ overlay, routes, gm }: ProbeParts, contacts: readonly string[]): string[] {
  const lost = new Set(routes.unreachableNodes());
  // Include the passive view, because a node can stay in it after its record has been trimmed.
  for (const peer of overlay.passiveView()) if (!routes.reachable(peer)) lost.add(peer);
  for (const contact of contacts) if (contact !== gm.self && !routes.reachable(contact)) lost.add(contact);
  return [...lost].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}

/**
 * Picks a random node among the reachable non-neighbours that have the fewest neighbours. Returns null if there is
 * none.
 */
function nodeWithShortView({ host, overlay, gm, routes }: ProbeParts): string | null {
  const neighbours = overlay.activeView();
  let shortest = Number.POSITIVE_INFINITY;
  let found: string[] = [];
  for (const { node, activeView } of gm.records()) {
    if (activeView.length > shortest || node === gm.self || neighbours.includes(node) || !routes.reachable(node)) {
      continue;
    }
    if (activeView.length < shortest) found = [];
    shortest = activeView.length;
    found.push(node);
  }
  return found.length === 0 ? null : host.random.pick(found);
}
