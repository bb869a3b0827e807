/**
 * Abstract states: the cluster without what differs from run to run anyway.
 *
 * A node is whether it runs, and the traits that the scenario reads from its last observations. A number counts only as
 * its rank among the nodes (highest or behind), so that counters do not make every moment new. A state is the set of
 * different nodes, without their names and their number. Following states changes no digest.
 */
import type { Control } from "../sim/control.ts";
import { avalanche, hashText } from "../sim/hash.ts";

/** A node's abstract state. Numbers are ranked among the nodes; strings are used as is, and should have few values. */
export type Traits = { readonly [name: string]: boolean | number | string };

/** For each kind of observation, the traits that it sets on its node. Other traits keep their values. */
export type StateReaders = { readonly [kind: string]: (record: never) => Traits };

/** A state, and when the run first reached it. */
export type StateVisit = readonly [state: number, event: number, timeUs: number];

/** States are hashed to this many numbers, as a fuzzer hashes branches: that bounds the memory of any campaign. */
export const STATES_MAX = 100_000;
/** Of one run: each is a part of its line in the store. */
const VISITS_MAX = 1_000;

type NodeTraits = Map<string, Traits[string]>;

/** Follows the nodes from now on. The list that it returns grows while the run goes on. */
export function followStates(control: Control, names: readonly string[], readers: StateReaders): readonly StateVisit[] {
  const nodes = new Map(names.map((name): [string, NodeTraits] => [name, new Map()]));
  const seen = new Set<number>();
  const visits: StateVisit[] = [];
  const update = (node: NodeTraits, traits: Traits): void => {
    const changed = Object.entries(traits).filter(([name, value]) => node.get(name) !== value);
    if (changed.length === 0 || visits.length >= VISITS_MAX) return;
    for (const [name, value] of changed) node.set(name, value);
    const state = abstractState([...nodes.values()]);
    if (!seen.has(state)) visits.push([state, control.world.eventCount, control.nowUs]);
    seen.add(state);
  };
  for (const [kind, read] of Object.entries(readers)) {
    control.world.onObservation(kind, (host, _incarnation, record) => {
      const node = nodes.get(host);
      // The scenario knows what its system observes under this kind.
      if (node !== undefined) update(node, read(record as never));
    });
  }
  control.onLifecycle((host) => {
    const node = nodes.get(host);
    if (node === undefined) return;
    const state = control.stateOf(host);
    if (state === "down") node.clear();
    update(node, { "host.state": state });
  });
  return visits;
}

/** The number of the state that nodes with these traits are in. */
export function abstractState(nodes: readonly ReadonlyMap<string, Traits[string]>[]): number {
  // Sums of hashes: neither the order of traits nor that of nodes counts.
  const different = new Set<number>();
  for (const node of nodes) {
    let sum = 0;
    for (const [name, value] of node) {
      const rank = typeof value === "number" ? nodes.some((other) => Number(other.get(name)) > value) : value;
      sum += hashText(name).lo ^ hashText(String(rank)).hi;
    }
    different.add(avalanche(sum | 0) >>> 0);
  }
  return [...different].reduce((sum, node) => sum + node, 0) % STATES_MAX;
}
