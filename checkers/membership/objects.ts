/** The objects of membership, as violations and the sentences of explanations both name them. */
import type { Layer } from "./protocol/boundary.ts";

/** The layers whose messages a property is about, and the parts of a node's state. */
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

/** The probes between two nodes, in either direction. */
export function probesOf(one: string, other: string): string {
  return `probes between ${[one, other].sort().join(" and ")}`;
}

/** "swim n2" stands for the messages of that layer to and from n2. `host`: the node that broke a local rule. */
export function objectsOf(property: string, peers: readonly string[], host?: string): string[] {
  const [layers, ...state] = SUBJECTS[property] ?? NONE;
  // What other nodes hear from a peer says nothing about this node's probes.
  if (host !== undefined && peers.length > 0 && layers.includes("ping"))
    return [...peers.flatMap((peer) => [probesOf(host, peer), `status of ${peer}`]), ...state];
  const ofPeer = (peer: string): string[] => [
    ...layers.map((layer) => `${layer} ${peer}`),
    ...(layers.includes("swim") ? [`status of ${peer}`] : []),
    ...(layers.includes("gm") || state.includes("routes") ? [`record of ${peer}`] : []),
  ];
  return [...peers.flatMap(ofPeer), ...state, ...layers];
}
