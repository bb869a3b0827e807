/** The KV store behind the balancer, the membership layer and the CRDT store, on the same machines. */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import { CORE_STORMS } from "../../run/definition/storm-settings.ts";
import { compose } from "../../run/compose/compose.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";
import { productionOptions } from "../../systems/membership/production.ts";
import { crdtSets } from "../crdt/sets.ts";
import { withoutCovering } from "../features.ts";
import { kvScenario } from "../kv/base.ts";
import { leaseReads, repairs } from "../kv/features.ts";
import { HAS_MEMBERSHIP_CHANGES, membershipChanges } from "../kv/group-operator.ts";
import { FREQUENT_INPUT_CHECKS } from "../kv/settings.ts";
import { storageDrills } from "../kv/storage.ts";
import { strays } from "../kv/strays.ts";
import { healUsOf, membershipScenario } from "../membership/base.ts";
import { VALUE_BYTES_MAX } from "../membership/workload.ts";
import { healthReports, PROXY_PORT, startBalancer, watchBalancers } from "./balancing.ts";
import { listed } from "./index.ts";
import { mirror } from "../membership/mirror.ts";
import { plainNode } from "../membership/program.ts";
import { MEMBERSHIP_SETTINGS } from "../membership/settings.ts";
import { watchMembership } from "../membership/watch.ts";

const kinds = [...FAULT_KINDS, "reader-stall", ...CONNECTION_KINDS] as const;
const { keys, keysDrift, thinkUsMax, clientPace } = MEMBERSHIP_SETTINGS;

const QUICK_SWIM = { startUs: 200_000, directUs: 220_000, indirectUs: 220_000, suspectUs: 400_000 };

const kv = kvScenario({
  ...listed("stack"),
  kinds,
  settings: {
    ...FREQUENT_INPUT_CHECKS,
    // Draw membership changes less often here, because they need five machines, which take twice as long to simulate as
    // three.
    hasMembershipChanges: { ...HAS_MEMBERSHIP_CHANGES, truePerMillion: 120_000 },
  },
  extensions: [healthReports, membershipChanges({ changesFolders: false }), leaseReads, repairs, strays, storageDrills],
  proxyPort: PROXY_PORT,
});

/**
 * The membership part of the stack: the workload and monitors of the membership scenario, on nodes configured as in
 * `serve balancer`.
 */
const membership: Scenario = {
  ...membershipScenario({ ...listed("stack"), kinds }),
  settings: { keys, keysDrift, thinkUsMax, clientPace },
  node: (_name, { nodes }) =>
    plainNode(servedOptions(nodes), (host, started) => {
      startBalancer(host, started);
      mirror(host, started);
    }),
  finalOperations: () => [],
  sentences: async (): Promise<Sentences> => ({
    ...(await import("../membership/sentences.ts")).membershipSentences(),
    ...(await import("../balancer/sentences.ts")).balancerSentences(),
  }),
  watch: (control, context, watchOptions) => {
    const served = servedOptions(context.nodes);
    const options = { ...watchOptions, membership: served, healUs: healUsOf(served) };
    // Disable two checks. The time limit for failure detection does not hold under the fault "clock-rho", and the
    // protocol monitor does not model the balancer's own publications.
    const scope = { checksDetection: false, checksProtocol: false, needsContacts: false };
    const watch = watchMembership(control, context, { ...options, ...scope });
    // Omit the check for overlay links that only one side has. It needs seconds of idle time after convergence, which
    // would double the cost of a run.
    const monitors = (watch.monitors ?? []).filter(({ name }) => name !== "membership-half-links");
    const ofMembership = { ...watch, monitors, eventually: watch.silently ?? [] };
    return mergeWatches(ofMembership, watchBalancers(control, context.nodes, options));
  },
};

/**
 * The CRDT part of the stack. Its replicas use no connections, so it can accept connection faults. Campaigns need not
 * cover all its settings here, because `crdt-sets` does that more cheaply.
 */
const crdt: Scenario = {
  ...crdtSets,
  settings: withoutCovering(crdtSets.settings),
  goals: [],
  faults: { ...crdtSets.faults, kinds: [...crdtSets.faults.kinds, "reader-stall", ...CONNECTION_KINDS] },
};

export const stack: Scenario = compose({
  ...listed("stack"),
  parts: { kv, crdt, membership },
  settings: {
    nodes: { kind: "choice", of: [3, 3, 3, 3, 3, 3, 3, 5], about: "machines, each of which runs all systems" },
    clients: { kind: "choice", of: [7], about: "clients, dealt in turn to kv, crdt and membership" },
    chaosUs: { kind: "integer", min: 2_000_000, max: 3_500_000, about: "length of the chaos phase, in microseconds" },
    storm: CORE_STORMS,
    "kv.thinkUsMax": { kind: "integer", min: 40_000, max: 200_000, about: "maximum think time of a client" },
    "kv.electionTimeoutUsMin": { kind: "integer", min: 120_000, max: 200_000, about: "minimum election timeout" },
    "crdt.roundUs": {
      kind: "integer",
      min: 60_000,
      max: 150_000,
      about: "maximum interval between replication rounds",
    },
    "crdt.roundBytesMax": { kind: "integer", min: 600, max: 3_000, about: "maximum bytes sent to one peer per round" },
    "crdt.thinkUsMax": { kind: "integer", min: 100_000, max: 300_000, about: "maximum think time of a client" },
  },
  faults: {
    intensityPerMille: 1500,
    storms: true,
    // Fault durations are scaled to this timeout, which is long enough for SWIM to declare a node dead.
    timing: () => ({ timeoutsUs: [1_200_000] }),
  },
});

/**
 * Returns the membership options of `serve balancer`, with faster failure detection, ports that the other systems do
 * not use, and the workload's limit on the size of values.
 */
function servedOptions(nodes: readonly string[]): MembershipOptions {
  const { overlay, detector, kv: map, ...rest } = productionOptions(nodes);
  if (detector.kind !== "swim") throw new RangeError("stack expects that served nodes use SWIM.");
  return {
    ...rest,
    overlay: { ...overlay, port: 7110 },
    detector: { ...detector, swim: { ...detector.swim, port: 7111, ...QUICK_SWIM } },
    kv: { ...map, rejectBytes: VALUE_BYTES_MAX },
  };
}
