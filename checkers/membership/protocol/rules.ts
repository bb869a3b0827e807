/** The rules of all layers, put together. */
import { type MapLimits, mapRules } from "./map.ts";
import { MapValues } from "./map-values.ts";
import { type MemberLimits, memberRules } from "./members.ts";
import type { ProtocolParts } from "./monitor.ts";
import { type MulticastLimits, multicastRules } from "./multicast.ts";
import { type PingLimits, pingRules } from "./ping.ts";
import { type ProbeLimits, type RouteLimits, routeRules } from "./routes.ts";
import { subscriptionRules } from "./subscriptions.ts";
import { type SwimLimits, swimRules } from "./swim.ts";
import { type ViewDisk, type ViewFileLimits, viewFileRules } from "./view-file.ts";

export type ProtocolLimits = {
  readonly overlay: ViewFileLimits;
  readonly detector:
    | { readonly kind: "ping"; readonly ping: PingLimits }
    | { readonly kind: "swim"; readonly swim: SwimLimits };
  readonly gm: MemberLimits;
  readonly probe: ProbeLimits;
  readonly routes: RouteLimits;
  readonly multicast: MulticastLimits;
  readonly kv: MapLimits & { readonly flushUs: number };
};

/** The rules for the nodes of one run. */
export function protocolRules(limits: ProtocolLimits): ProtocolParts["attach"] {
  const disks = new Map<string, ViewDisk>();
  const summaries = { versions: new Map<string, string>(), summaries: new Map<string, string>(), openers: new Map() };
  const values = new MapValues();
  return (node, isHarmed) => {
    const disk = disks.get(node.self) ?? { contents: [[]], isHarmed };
    disks.set(node.self, disk);
    viewFileRules(node, limits.overlay, disk);
    if (limits.detector.kind === "ping") pingRules(node, limits.detector.ping);
    else swimRules(node, limits.detector.swim);
    memberRules(node, limits.gm, summaries);
    routeRules(node, limits.routes, limits.probe);
    multicastRules(node, limits.multicast);
    mapRules(node, limits.kv, values);
    subscriptionRules(node, limits.kv);
  };
}
