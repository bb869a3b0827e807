/** The scenarios of the CRDT library. */
import { core, type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "crdt-counters",
    title: "replicated counters (grow-only, PN, bounded) and min/max registers",
    default: true,
    load: async () => (await import("./counters.ts")).crdtCounters,
  },
  {
    name: "crdt-sets",
    title: "replicated sets, flags and registers",
    default: true,
    load: async () => (await import("./sets.ts")).crdtSets,
  },
  {
    name: "crdt-maps",
    title: "replicated maps with nested values, and objects stored by key",
    default: true,
    load: async () => (await import("./maps.ts")).crdtMaps,
  },
  {
    name: "crdt-lists",
    title: "replicated lists and text: Fugue, RGA and identifier paths",
    default: true,
    load: async () => (await import("./lists.ts")).crdtLists,
  },
  {
    name: "crdt-tree",
    title: "replicated tree with concurrent moves",
    default: true,
    load: async () => (await import("./tree.ts")).crdtTree,
  },
  {
    name: "crdt-merkle",
    title: "replicated Merkle register",
    default: true,
    load: async () => (await import("./merkle.ts")).crdtMerkle,
  },
  {
    name: "crdt-document",
    title: "a document of several types, saved and synchronized by difference",
    default: true,
    load: async () => (await import("./document.ts")).crdtDocument,
  },
  {
    name: "crdt-editors",
    title: "the editors, events, snapshots and undo of documents, compared with a plain model",
    default: true,
    load: async () => (await import("./editors.ts")).crdtEditors,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS, core);
