/** The scenario `crdt-tree`, which tests the replicated movable tree under faults. */
import { moveTreeSpec } from "../../checkers/crdt/tree.ts";
import { TREE_KINDS } from "../../systems/crdt-store/tree.ts";
import { crdtScenario } from "./base.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { restartGoal } from "./restarts.ts";

export const crdtTree: Scenario = crdtScenario({
  ...listed("crdt-tree"),
  settings: {
    treeNodes: { kind: "integer", min: 3, max: 10, about: "tree nodes that clients create, move and delete" },
    trimEveryRounds: {
      kind: "choice",
      of: [0, 1, 2, 5],
      about: "rounds between trimming reports; 0 disables trimming",
    },
    catchUpPeers: {
      kind: "integer",
      min: 1,
      max: 3,
      about: "with trimming: peers to catch up with after a restart, and disks that may be damaged",
    },
    removePerMille: { kind: "integer", min: 0, max: 200, about: "share of deletions among updates" },
  },
  goals: [restartGoal("restarts of a replica that trims", { trimEveryRounds: [1, 2] }, "reboots")],
  trimming: ({ trimEveryRounds, catchUpPeers, nodes }) =>
    trimEveryRounds === 0 ? null : { everyRounds: trimEveryRounds, catchUpPeers: Math.min(catchUpPeers, nodes - 1) },
  types: {
    "move-tree": {
      kind: TREE_KINDS["move-tree"]!,
      spec: moveTreeSpec,
      call: (random, serial, { settings }) => {
        const nodes = settings.treeNodes;
        const key = `t${random.below(nodes)}`;
        if (random.chance(settings.removePerMille * 1000)) return { f: "remove", key };
        const parent = random.chance(200_000) ? "root" : `t${random.below(nodes)}`;
        return { f: "move", key, value: [parent, `v${serial}`] };
      },
      always: (serial) => ({ f: "move", key: "last", value: ["root", `v${serial}`] }),
    },
  },
});
