/**
 * The supervisor's scenarios: a scheduler, a resource manager and five to seven agents keep an etcd cluster running
 * under client load.
 */
import { splitByCluster } from "../../checkers/supervisor/clusters.ts";
import { KV } from "../../checkers/linearizability/registers.ts";
import { linearizableAs } from "../../run/checks.ts";
import { type Check, type Scenario, scenario } from "../../run/scenario.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import { floorsOf } from "../floors.ts";
import { listed } from "./index.ts";
import { programOf } from "./nodes.ts";
import { drawPlan, KINDS, LOSSES, lossPlan, POINTS } from "./plans.ts";
import { SUPERVISOR_SETTINGS } from "./settings.ts";
import { TARGETS, watchSupervisor } from "./watch.ts";
import { clientOf, finalReads, livenessOf, operationsOf } from "./workload.ts";

const eachCluster: Check = {
  name: "linearizable",
  check: (run) => linearizableAs(KV).check({ ...run, history: splitByCluster(run.history) }),
};

const SHARED = {
  node: programOf,
  client: clientOf,
  operations: operationsOf,
  livenessOperations: livenessOf,
  finalOperations: finalReads,
  faults: {
    kinds: KINDS,
    lastingHarmMax: ({ size }: { readonly size: number }): number => size - 1,
    // A wiped agent needs no quarantine, because a task is never started a second time.
    selfQuarantined: ["wipe"],
    points: POINTS,
  },
  targets: TARGETS,
  sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).supervisorSentences(),
  checks: [eachCluster],
  floors: floorsOf(12),
} as const;

export const supervisor: Scenario = scenario({
  ...listed("supervisor"),
  ...SHARED,
  settings: SUPERVISOR_SETTINGS,
  plan: drawPlan,
  watch: watchSupervisor,
});

export const supervisorLoss: Scenario = scenario({
  ...listed("supervisor-loss"),
  ...SHARED,
  settings: {
    ...SUPERVISOR_SETTINGS,
    nodes: { ...SUPERVISOR_SETTINGS.nodes, max: 7 },
    clients: { ...SUPERVISOR_SETTINGS.clients, max: 2 },
    // Recovery takes up to 7.2 s: the loss, both timeouts with slow rounds, an election and two joins.
    chaosUs: { ...SUPERVISOR_SETTINGS.chaosUs, min: 8_000_000, max: 8_000_000 },
    size: { ...SUPERVISOR_SETTINGS.size, of: [3], others: [5] },
    // No stale reports, because each stale offer from the dead machine would delay recovery by a timeout.
    stalePerMillion: { ...SUPERVISOR_SETTINGS.stalePerMillion, of: [0] },
    loss: { kind: "choice", of: LOSSES, about: "which members end, and whether a machine stays down" },
  },
  plan: (random, { settings }) => lossPlan(random, settings.loss),
  aimsFaults: false,
  watch: (control, context, options) => watchSupervisor(control, context, options, true),
});
