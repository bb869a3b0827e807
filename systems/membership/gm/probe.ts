/**
 * What global membership tells the overlay: whom to ask when the network has come apart, and who could use a neighbour.
 *
 * The de-partition probe recommends one unreachable node at a time: one that has a record, or a contact that was never
 * met, so that also clusters that never knew each other come together. Every node asks whom it has not asked for
 * longest, and all of them once in `sweepUs`, but one in `probeUsMin` at most. Draws would not do: two nodes that know
 * three contacts, one of them dead, may draw the dead one for minutes. lashup draws, and has the quotient of its times
 * upside down: there a node that is alone probes once in ten minutes.
 */
import type { Host } from "../../../sim/host.ts";
import type { GlobalMembership, Routes } from "../membership.ts";
import type { Overlay } from "../overlay/overlay.ts";
import { hasLeft } from "./record.ts";

export type ProbeOptions = {
  /** The shortest time between two probes of unreachable nodes. */
  readonly probeUsMin: number;
  /** All of them are probed once in this time, as far as `probeUsMin` allows. */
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
  // A node that has left rejoins by itself, but a contact may know no other node.
  const isWanted = (node: string): boolean => !hasLeft(gm.record(node)) || options.contacts.includes(node);
  /** When each node was asked last. */
  const askedUs = new Map<string, number>();
  let lastUs = Number.NEGATIVE_INFINITY;
  const probe = (): void => {
    const lost = lostNodes(parts, options.contacts).filter(isWanted);
    const nowUs = host.clock.monotonicUs();
    // Half of the sweep: the timer below may be late by two of its times for each node.
    if (lost.length === 0 || nowUs - lastUs < options.sweepUs / 2 / lost.length) return;
    const sinceUs = (node: string): number => askedUs.get(node) ?? Number.NEGATIVE_INFINITY;
    const longestUs = Math.min(...lost.map(sinceUs));
    const node = host.random.pick(lost.filter((other) => sinceUs(other) === longestUs));
    // Whoever was asked this long ago has no turn to wait for; else the names of a cluster's life would pile up.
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

/** Sorted: nodes with a record, contacts, and the overlay's reserve, as far as this node does not reach them. */
function lostNodes({ overlay, routes, gm }: ProbeParts, contacts: readonly string[]): string[] {
  const lost = new Set(routes.unreachableNodes());
  // Records are forgotten before the reserve is.
  for (const peer of overlay.passiveView()) if (!routes.reachable(peer)) lost.add(peer);
  for (const contact of contacts) if (contact !== gm.self && !routes.reachable(contact)) lost.add(contact);
  return [...lost].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}

/** Drawn among the reachable nodes with the fewest neighbours; null when this node knows no other. */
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
