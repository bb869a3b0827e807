/**
 * Returns the options with small limits, so that a dozen nodes reach the paging, overflow and eviction paths of a large
 * cluster.
 */
import type { MembershipOptions } from "../../systems/membership/options.ts";

export function tightened(options: MembershipOptions, nodes: number): MembershipOptions {
  const { overlay, detector, gm, routes, multicast, kv } = options;
  // Shorten the time to live, so that repair and synchronization must cover the last hops. The usual time bounds still
  // apply.
  const ttl = Math.max(2, nodes - 3);
  const activeViewMax = Math.min(overlay.activeViewMax, Math.max(2, nodes - 2));
  const largeClusters = { aboveNodes: 4, maxMs: 700, baseMillionths: 1_010_000 };
  return {
    ...options,
    overlay: {
      ...overlay,
      activeViewMax,
      passiveViewMax: activeViewMax + 1,
      activeWalkLength: 2,
      passiveWalkLength: 1,
      shuffleWalkLength: 2,
      joinsWhenFullMax: 2,
      shortViewEvery: 2,
    },
    detector:
      detector.kind === "swim"
        ? { kind: "swim", swim: { ...detector.swim, helpersMax: 2, newsMax: 2, recordsMax: nodes - 1 } }
        : { kind: "ping", ping: { ...detector.ping, patience: [...detector.ping.patience, largeClusters] } },
    gm: { ...gm, ttl, nodesMax: nodes, recordsPerMessageMax: 3, versionsPerMessageMax: 3 },
    routes: { ...routes, advertiseBurst: 2, treesMax: 2, straysMax: 0 },
    multicast: { ...multicast, ttl, keepCountMax: 12, missingMax: 12, windowMax: 6 },
    kv: { ...kv, pendingMax: 3, pageKeysMax: 2, pageTriesMax: 3, purgeUs: Math.ceil(kv.purgeUs / 8) },
  };
}
