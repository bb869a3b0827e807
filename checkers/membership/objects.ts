/** The objects of membership, as violations and the sentences of explanations both name them. */
import type { Layer } from "./protocol/boundary.ts";

/** The layers whose messages a property is about, and the parts of a node's state. */
type Subjects = readonly [layers: readonly Layer[], ...state: string[]];

const SUBJECTS: { readonly [property: string]: Subjects } = {
  "membership-overlay": [["overlay"], "neighbours", "candidates"],
  "membership-view-file": [[], "view file", "neighbours", "candidates"],
  "membership-probes": [["ping", "swim"], "neighbours"],
  "membership-suspicion": [["ping", "swim"], "neighbours"],
  "membership-news": [["swim"]],
  "membership-gossip": [["gm"], "neighbours"],
  "membership-sync": [["gm"], "neighbours"],
  "membership-routing": [[], "reachable nodes", "routes"],
  "membership-forwarding": [["multicast"]],
  "membership-repair": [["multicast"]],
  "membership-entropy": [["entropy"]],
  "membership-map": [["service"]],
};

const NONE: Subjects = [[]];

/** "swim n2" stands for the messages of that layer to and from n2. */
export function objectsOf(property: string, peers: readonly string[]): string[] {
  const [layers, ...state] = SUBJECTS[property] ?? NONE;
  const ofPeer = (peer: string): string[] => [
    ...layers.map((layer) => `${layer} ${peer}`),
    ...(layers.includes("swim") ? [`status of ${peer}`] : []),
    ...(layers.includes("gm") || state.includes("routes") ? [`record of ${peer}`] : []),
  ];
  return [...peers.flatMap(ofPeer), ...state, ...layers];
}
