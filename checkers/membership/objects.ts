/**
 * Names the parts of the membership system that a violation concerns. Explanations of failures use the same names, so
 * that they can select the relevant events.
 */
import type { Layer } from "./protocol/boundary.ts";

/** The subjects of a property: the protocol layers whose messages it concerns, then the parts of a node's state. */
type Subjects = readonly [layers: readonly Layer[], ...state: string[]];

const SUBJECTS: { readonly [property: string]: Subjects } = {
  "membership-overlay": [["overlay"], "neighbours", "candidates"],
  "membership-saved-views": [[], "view file", "neighbours", "candidates"],
  "membership-suspicion": [["ping", "swim"], "neighbours"],
  "membership-news": [["swim"]],
  "membership-gossip": [["gm"], "neighbours"],
  "membership-routing": [[], "reachable nodes", "routes"],
  "membership-announcements": [["multicast"]],
  "membership-entropy": [["entropy"]],
  "membership-map": [["service"]],
};

const NONE: Subjects = [[]];

/** Returns the name of the probes between two nodes. It is the same for both directions. */
export function probesOf(one: string, other: string): string {
  return `probes between ${[one, other].sort().join(" and ")}`;
}

/**
 * Returns the names of the messages and state that a violation of `property` concerns. For example, "swim n2" means
 * that layer's messages to and from n2. `host` is the node that broke a local rule.
 */
export function objectsOf(property: string, peers: readonly string[], host?: string): string[] {
  const [layers, ...state] = SUBJECTS[property] ?? NONE;
  // Name only this node's probes of each peer. The peer's exchanges with other nodes are irrelevant to them.
  if (host !== undefined && peers.length > 0 && layers.includes("ping"))
    return [...peers.flatMap((peer) => [probesOf(host, peer), `status of ${peer}`]), ...state];
  const ofPeer = (peer: string): string[] => [
    ...layers.map((layer) => `${layer} ${peer}`),
    ...(layers.includes("swim") ? [`status of ${peer}`] : []),
    ...(layers.includes("gm") || state.includes("routes") ? [`record of ${peer}`] : []),
  ];
  return [...peers.flatMap(ofPeer), ...state, ...layers];
}
