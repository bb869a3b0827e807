/**
 * The scenario `ranges-recovery`, which tests the storage that `serve ranges` and `serve sql` use. It has large rows,
 * many deletions, and crashes in the middle of each multi-step disk operation.
 */
import type { Scenario, Watch } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { collectionServices } from "../../systems/ranges/collections/index.ts";
import { PREFIXES } from "../../systems/ranges/keys.ts";
import { FOLDER, REGISTRY_PATH } from "../../systems/ranges/registry.ts";
import { pathsReached, RECOVERY_KINDS, recoveryPlan } from "../raft/recovery-plan.ts";
import { rangesScenario } from "./cluster.ts";
import { listed } from "./index.ts";
import { kvClient, kvOperations, kvVariant } from "./kv.ts";
import { inspectNodes } from "./nodes.ts";
import { RANGES_SETTINGS as USUAL } from "./settings.ts";
import { SETTLED_US_MAX } from "./settled.ts";
import { orphanIn } from "./stored-monitor.ts";

/**
 * Size of each stored value. A replica buffers the first 2 KiB of an incoming snapshot, so a few rows together must
 * exceed that.
 */
const VALUE_BYTES = 500;
const MARKS = ["unrecorded", "invited", "removed", "retired"].map((step) => `ranges.replica-${step}`);
const PATHS = {
  "a boot removes the files of an unrecorded replica": "ranges.orphan-removed",
  "a boot verifies an engine that has failed": "ranges.engine-verified",
  "a node replaces its damaged engine": "ranges.engine-damaged",
  "a node replaces its damaged registry": "ranges.registry-damaged",
};

export const rangesRecovery: Scenario = rangesScenario({
  ...kvVariant(listed("ranges-recovery")),
  settings: {
    nodes: { ...USUAL.nodes, of: [3, 4, 4] },
    keys: { ...USUAL.keys, min: 12, max: 24 },
    thinkUsMax: { ...USUAL.thinkUsMax, min: 25_000, max: 60_000 },
    chaosUs: { ...USUAL.chaosUs, max: 3_300_000 },
    attemptUs: { ...USUAL.attemptUs, max: 100_000 },
    offsetUsMax: { ...USUAL.offsetUsMax, max: 20_000 },
    leaseUs: { ...USUAL.leaseUs, max: 200_000 },
    electionTimeoutUsMin: { ...USUAL.electionTimeoutUsMin, min: 100_000, max: 160_000 },
    firstRanges: { ...USUAL.firstRanges, max: 2 },
    splitBytes: { ...USUAL.splitBytes, of: [6_000, 1_000_000] },
    splitRequestsPerSecond: { ...USUAL.splitRequestsPerSecond, of: [0] },
    operatorEveryUs: { ...USUAL.operatorEveryUs, of: [0, 250_000, 250_000, 600_000] },
    snapshotThresholdEntries: { ...USUAL.snapshotThresholdEntries, min: 5, max: 16 },
    snapshotChunkBytes: { ...USUAL.snapshotChunkBytes, of: [300, 700] },
    memtableBytes: { ...USUAL.memtableBytes, of: [4_096, 16_384] },
    hasEngine: { ...USUAL.hasEngine, truePerMillion: 1_000_000 },
    beginsInMemory: { ...USUAL.beginsInMemory, truePerMillion: 350_000 },
    hasStoreChecks: { ...USUAL.hasStoreChecks, truePerMillion: 1_000_000 },
  },
  // Treat the values written by every second client as pending rows (rows that need background work). This exercises
  // the engine's index of such rows, which transactions, objects and logs rely on.
  services: () =>
    collectionServices().map((service) =>
      service.prefix === PREFIXES.kv
        ? { ...service, isPending: (value: string) => value.charCodeAt(1) % 2 === 0 }
        : service,
    ),
  client: (host, router) => kvClient(host, router, VALUE_BYTES),
  operations: (random, context) => kvOperations(random, context, { get: 2, put: 10, cas: 1, delete: 3, scan: 1 }),
  kinds: RECOVERY_KINDS,
  marks: MARKS,
  plan: (random, context) =>
    recoveryPlan(random, context, { marks: MARKS, engine: `${FOLDER}/engine-`, others: [FOLDER, REGISTRY_PATH] }),
  watch: watchStorage,
  operationsMin: 15,
});

function watchStorage(control: Control): Watch {
  const nodes = inspectNodes(control);
  const pending = (): string | null => {
    for (const { host } of nodes()) {
      const { disk } = control.host(host);
      const orphan = disk.hasLastingHarm ? null : orphanIn(disk.visibleFiles(), { isReceiving: true });
      if (orphan !== null) return `${host} is running, but ${orphan}`;
    }
    return null;
  };
  return {
    eventually: [{ name: "ranges-tidy", withinUs: SETTLED_US_MAX, pending }],
    sometimes: () => pathsReached(control, "ranges", PATHS),
  };
}
