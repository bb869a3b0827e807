/**
 * Tracks abstract states: summaries of the cluster that omit details which differ in every run.
 *
 * A node is summarized by whether it runs, and by the traits that the scenario reads from its latest observations. A
 * number counts only as its rank among the nodes (highest or behind), so that counters do not make every moment new. A
 * state is the set of distinct node summaries, ignoring names and multiplicity. Tracking states does not change the
 * digest.
 */
import type { Control } from "../sim/control.ts";
import { avalanche, hashText } from "../sim/hash.ts";

/** A node's abstract state. Numbers are ranked among the nodes; strings are used as is, and should have few values. */
export type Traits = { readonly [name: string]: boolean | number | string };

/**
 * Maps each kind of observation to a function that returns the traits, such as a role, that it sets on its node. Other
 * traits keep their values.
 */
export type StateReaders = { readonly [kind: string]: (record: never) => Traits };

/** The hash of an abstract state of the cluster, with the event and time at which the run first reached it. */
export type StateVisit = readonly [state: number, event: number, timeUs: number];

/**
 * Abstract states are hashed into this many buckets, as a fuzzer hashes branches. That bounds the memory of any
 * campaign.
 */
export const STATES_MAX = 100_000;
/** Maximum number of distinct states recorded per run. Each is saved in the run's line of the campaign's store. */
const VISITS_MAX = 1_000;

type NodeTraits = Map<string, Traits[string]>;

/** Starts to track the abstract states of these nodes. Returns a list of first visits, which grows during the run. */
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
      // The cast is safe because the scenario's reader knows the type of the records of this kind.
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

/** Hashes the traits of all nodes to the number of an abstract state, which is below `STATES_MAX`. */
export function abstractState(nodes: readonly ReadonlyMap<string, Traits[string]>[]): number {
  // Combine hashes by addition, so that the order of traits and of nodes does not matter.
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
