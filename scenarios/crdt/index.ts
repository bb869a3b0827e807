/** The scenarios of the CRDT library. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "crdt-counters",
    title:
      "counters that go up, both ways, or never below zero, and extremum registers, on replicas under every fault they survive",
    default: true,
    load: async () => (await import("./counters.ts")).crdtCounters,
  },
  {
    name: "crdt-sets",
    title:
      "sets, flags and registers on replicas: adds, removes and writes by causal order, under every fault they survive",
    default: true,
    load: async () => (await import("./sets.ts")).crdtSets,
  },
  {
    name: "crdt-maps",
    title:
      "maps of sets, registers, counters, flags and maps on replicas, and objects by key: reset-remove under every fault",
    default: true,
    load: async () => (await import("./maps.ts")).crdtMaps,
  },
  {
    name: "crdt-lists",
    title:
      "lists and texts by Fugue, RGA and identifier paths on replicas: one order, no loss, no interleaving where promised",
    default: true,
    load: async () => (await import("./lists.ts")).crdtLists,
  },
  {
    name: "crdt-tree",
    title:
      "a movable tree on replicas: moves keep identity, make no cycle and lose no node, under every fault they survive",
    default: true,
    load: async () => (await import("./tree.ts")).crdtTree,
  },
  {
    name: "crdt-merkle",
    title:
      "a Merkle register on replicas: the current values are those of the maximal nodes, under every fault they survive",
    default: true,
    load: async () => (await import("./merkle.ts")).crdtMerkle,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
