/**
 * The kv-repair scenario. It repeatedly corrupts one member's disk and restarts that member at once, before compaction
 * can discard the damage. Random plans seldom do both. Sometimes the leader or the member also crashes during the
 * repair.
 */
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import type { EtcdContext } from "./settings.ts";
import { etcdOperations } from "./workload.ts";

const ROUND_US = 600_000;

export const kvRepair: Scenario = etcdScenario({
  ...listed("kv-repair"),
  settings: {
    nodes: { kind: "choice", of: [3, 3, 5], about: "members of the group" },
    hasRepair: {
      kind: "choice",
      of: [true],
      about: "a member with a damaged log or snapshot repairs it from its peers",
    },
  },
  operations: etcdOperations,
  plan: rotAndRestart,
});

function rotAndRestart(random: Random, { nodes, settings }: EtcdContext): unknown {
  const hosts = [random.pick(nodes)];
  const faults: object[] = [];
  const crash = (targets: readonly string[], atUs: number): unknown =>
    faults.push({
      kind: random.pick(["kill", "power-loss"]),
      hosts: targets,
      atUs,
      forUs: random.logarithmic(1_000, 150_000),
    });
  for (let roundUs = SETUP_US; roundUs + ROUND_US < chaosEndUs(settings); roundUs += ROUND_US) {
    const atUs = roundUs + random.below(ROUND_US / 3);
    faults.push({ kind: "disk-rot", hosts, atUs, forUs: 1, sectors: random.between(1, 3), bits: 32 });
    crash(hosts, atUs + 1);
    if (random.chance(400_000)) crash(random.pick([hosts, ["leader"]]), atUs + random.between(2, ROUND_US / 3));
  }
  return { format: 1, faults };
}
