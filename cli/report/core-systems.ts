/** The core systems that `seedbed start` tests, and the faults that each of them must get. */
import type { WantedFaults } from "../../campaign/runs/wanted-faults.ts";
import { FAMILY_WORDS } from "../../nemesis/kinds/families.ts";

export type CoreSystem = {
  readonly name: string;
  readonly scenarios: readonly string[];
  /** Properties to show as examples in the system's row of the summary, if its runs checked them. */
  readonly examples: readonly string[];
};

export const CORE_SYSTEMS: readonly CoreSystem[] = [
  { name: "KV store", scenarios: ["kv", "kv-partitions"], examples: ["linearizable", "durable-writes"] },
  {
    name: "CRDTs",
    scenarios: [
      "crdt-counters",
      "crdt-sets",
      "crdt-maps",
      "crdt-lists",
      "crdt-tree",
      "crdt-merkle",
      "crdt-document",
      "crdt-editors",
    ],
    examples: ["crdt-converged", "crdt-durability"],
  },
  { name: "membership", scenarios: ["membership"], examples: ["membership-reaches-all"] },
  { name: "balancer", scenarios: ["balancer", "balancer-tcp"], examples: ["balancer-traffic", "balancer-proxy"] },
  { name: "stack", scenarios: ["stack"], examples: ["linearizable", "crdt-converged"] },
];

/** The families of fault kinds that the summary counts, by the headings of their columns. */
export const CORE_FAMILIES: ReadonlyMap<string, readonly string[]> = new Map<string, readonly string[]>([
  ["partitions", ["partition"]],
  ["crashes", FAMILY_WORDS.get("crash")!],
  ["clock", FAMILY_WORDS.get("clock")!],
  ["disk", FAMILY_WORDS.get("disk")!],
]);

/**
 * The faults that must have an effect on each core system: one of each family. The KV store also needs a power loss,
 * because no other fault tests that its writes are durable.
 */
export const CORE_FAULTS: readonly WantedFaults[] = CORE_SYSTEMS.map(({ scenarios }) => ({
  scenarios,
  families: [...CORE_FAMILIES.values(), ...(scenarios.includes("kv") ? [["power-loss"]] : [])],
}));
