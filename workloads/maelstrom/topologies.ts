/**
 * The topologies, which define the neighbours that the broadcast workload suggests to each node. They do not restrict
 * the network.
 */

export type Topology = "grid" | "line" | "total" | "tree" | "tree2" | "tree3" | "tree4";

/** Returns the indexes of the neighbours of node `i`. The caller drops indexes that are out of range. */
type Rule = (i: number, count: number) => readonly number[];

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

const tree =
  (width: number): Rule =>
  (i) => [Math.floor((i - 1) / width), ...range(width).map((child) => width * i + child + 1)];

const RULES: { readonly [name in Topology]: Rule } = {
  grid: (i, count) => {
    const side = Math.ceil(Math.sqrt(count));
    return [i + side, i - side, (i + 1) % side === 0 ? -1 : i + 1, i % side === 0 ? -1 : i - 1];
  },
  line: (i) => [i - 1, i + 1],
  total: (i, count) => range(count).filter((other) => other !== i),
  tree: tree(2),
  tree2: tree(2),
  tree3: tree(3),
  tree4: tree(4),
};

export const TOPOLOGY_NAMES: readonly string[] = Object.keys(RULES);

export function neighborsIn(topology: Topology, nodes: readonly string[]): { [node: string]: string[] } {
  return Object.fromEntries(
    nodes.map((node, i) => [node, RULES[topology](i, nodes.length).flatMap((other) => nodes[other] ?? [])]),
  );
}
