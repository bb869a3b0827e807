/** The scenario `crdt-merkle`, which tests the replicated Merkle register under faults. */
import { merkleSpec } from "../../checkers/crdt/merkle.ts";
import { MERKLE_KINDS } from "../../systems/crdt-store/tree.ts";
import { crdtScenario } from "./base.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";

export const crdtMerkle: Scenario = crdtScenario({
  ...listed("crdt-merkle"),
  settings: {
    wholePerMille: { kind: "integer", min: 500, max: 1000, about: "share of writes that replace all heads" },
  },
  types: {
    "merkle-register": {
      kind: MERKLE_KINDS["merkle-register"]!,
      spec: merkleSpec,
      call: (random, serial, { settings }) => {
        const isWhole = random.chance(settings.wholePerMille * 1000);
        return { f: "put", value: [`v${serial}`, isWhole ? 1000 : random.between(0, 1000)] };
      },
      always: (serial) => ({ f: "put", value: [`v${serial}`, 1000] }),
    },
  },
});
