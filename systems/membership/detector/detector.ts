/**
 * The common interface of the two failure detectors, adaptive ping and SWIM, which monitor a node's neighbours.
 *
 * The overlay chooses the peers to watch. The detector calls back when it declares a watched peer dead, at most once
 * per call of `watch`. It never reports a peer that it does not watch.
 */

import type { Host } from "../../../sim/host.ts";
import type { DetectorFact, DetectorRecord } from "../../../checkers/membership/record.ts";

export type Detector = {
  /** Starts monitoring the peer. Does nothing if the peer is already watched. */
  watch(peer: string): void;
  /** Stops monitoring the peer, and discards its measurements. */
  unwatch(peer: string): void;
  /**
   * Probes a watched peer immediately, in addition to the regular rounds. Does nothing for a peer that is not watched.
   */
  checkNow(peer: string): void;
  /** Returns the watched peers, in no particular order. */
  watched(): readonly string[];
};

/** Why a neighbour left the active view other than by choice of this node. */
export type DownReason = "ping" | "disconnect" | "suspect";

/** The callbacks through which a failure detector talks to the overlay. Each is called within an event of the host. */
export type DetectorCallbacks = {
  /**
   * Called when the detector declares a peer dead, and has stopped watching it. `sinceUs` is the monotonic time of the
   * first unanswered probe.
   */
  onDown(peer: string, reason: DownReason, sinceUs: number): void;
  /** Called when a peer probes this node. Only neighbours are probed, so the peer has this node in its active view. */
  onProbe(peer: string): void;
  /** Returns the number of nodes in the cluster, as far as this node knows. It is at least 1. */
  clusterSize(): number;
  /** SWIM only: called when a watched peer becomes suspect. The peer may still refute the suspicion. */
  onSuspect?(peer: string): void;
  /** SWIM only: called when a watched peer has refuted a suspicion. */
  onAlive?(peer: string): void;
};

/** Publishes a failure detector's finding about a peer as an observation, for monitors to check. */
export function observeFact(host: Host, peer: string, fact: DetectorFact): void {
  host.observe("membership.detector", (): DetectorRecord => {
    const { name, boot, clock } = host;
    return { host: name, incarnation: boot.incarnation, atUs: clock.monotonicUs(), peer, ...fact };
  });
}
