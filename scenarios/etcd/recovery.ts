/** Scenarios that crash the storage of `serve etcd` in the middle of its multi-step operations. */
import { interrupt } from "../../nemesis/draw/chains.ts";
import { SETUP_US } from "../../run/timeline.ts";
import type { Eventually, PlannedOperation, Scenario } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { backUpMember } from "../../systems/etcd/open/offline-backup.ts";
import { STORE_DIRECTORY } from "../../systems/etcd/stored/directory.ts";
import { orExit } from "../../systems/kit/files.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { pathsReached, RECOVERY_KINDS, type RecoveryPlan, recoveryPlan } from "../raft/recovery-plan.ts";
import { APPLIED_US_MAX } from "../raft/watch.ts";
import { ETCD_MARKS, type EtcdVariant, etcdScenario } from "./base.ts";
import { listed } from "./index.ts";
import { runMember } from "./member.ts";
import { orNull } from "./operated-host.ts";
import { type EtcdContext, ETCD_SETTINGS as USUAL } from "./settings.ts";
import { currentOf } from "./stored-monitor.ts";
import { watchEtcd } from "./watch.ts";
import { etcdOperations } from "./workload.ts";

/**
 * The length to which values are padded. A receiver buffers the first 2 KiB of a snapshot, so a few revisions must
 * exceed that.
 */
const VALUE_BYTES = 150;
const CURRENT = `${STORE_DIRECTORY}/current`;
const CURRENT_RENAMED = "etcd.current-renamed";
const PATHS = {
  "a crash interrupts a commit of several batches": "etcd.journal-found",
  "a boot removes a partial or replaced database": "etcd.leftover-found",
  "the store fails while it runs": "etcd.store-failed",
};

const RECOVERY: EtcdVariant = {
  ...listed("etcd-recovery"),
  settings: {
    nodes: { ...USUAL.nodes, of: [3] },
    keys: { ...USUAL.keys, min: 3, max: 10 },
    chaosUs: { ...USUAL.chaosUs, max: 3_300_000 },
    latencyUs: { ...USUAL.latencyUs, max: 3_000 },
    attemptTimeoutUs: { ...USUAL.attemptTimeoutUs, max: 120_000 },
    thinkUsMax: { ...USUAL.thinkUsMax, max: 50_000 },
    chunkBytes: { ...USUAL.chunkBytes, min: 256, max: 2_048 },
    pageEntries: { ...USUAL.pageEntries, of: [3, 8, 16] },
    uncommittedBytesMax: { ...USUAL.uncommittedBytesMax, of: [1_073_741_824] },
    hasLeases: { ...USUAL.hasLeases, truePerMillion: 800_000 },
    hasRepair: { ...USUAL.hasRepair, truePerMillion: 300_000 },
    isOnDisk: { ...USUAL.isOnDisk, truePerMillion: 1_000_000 },
    isAsServed: { ...USUAL.isAsServed, truePerMillion: 1_000_000 },
    hasStoreChecks: { ...USUAL.hasStoreChecks, truePerMillion: 1_000_000 },
  },
  node: backUpAndRun,
  operations: largeOperations,
  kinds: RECOVERY_KINDS,
  plan: planRounds,
  watch: (control, context, options) =>
    mergeWatches(watchEtcd(control, context, options), {
      eventually: [tidy(control, context)],
      sometimes: () => pathsReached(control, "etcd", PATHS),
    }),
};

export const etcdRecovery: Scenario = etcdScenario({
  ...RECOVERY,
  node: (host, context) => backUpAndRun(markingRenames(host), context),
  plan: (random, context) => {
    const plan = planRounds(random, context);
    return { ...plan, faults: [...plan.faults, ...killsAtRenames(random, context)] };
  },
});

/**
 * A short version of etcd-recovery for the default campaign. It has one round of faults, so it is not expected to reach
 * the rare recovery paths.
 */
export const etcdBrief: Scenario = etcdScenario({
  ...RECOVERY,
  ...listed("etcd-brief"),
  settings: {
    ...RECOVERY.settings,
    clients: { ...USUAL.clients, max: 5 },
    chaosUs: { ...USUAL.chaosUs, min: 1_000_000, max: 1_200_000 },
    thinkUsMax: { ...USUAL.thinkUsMax, min: 60_000 },
    pageEntries: { ...USUAL.pageEntries, of: [16] },
    hasLeases: { ...USUAL.hasLeases, truePerMillion: 200_000 },
    hasInputChecks: { ...USUAL.hasInputChecks, truePerMillion: 0 },
  },
  watch: watchEtcd,
  operationsMin: 20,
});

function planRounds(random: Random, context: EtcdContext): RecoveryPlan {
  return recoveryPlan(random, context, {
    marks: ETCD_MARKS,
    engine: STORE_DIRECTORY,
    others: ["/raft", "/etcd", CURRENT],
  });
}

/**
 * Wraps a host to report a mark when a rename switches the current database. A disk trigger cannot select a path, and
 * most renames are of other files.
 */
function markingRenames(host: Host): Host {
  const rename = async (from: string, to: string): Promise<void> => {
    await host.disk.rename(from, to);
    if (to === CURRENT) host.mark(CURRENT_RENAMED);
  };
  return { ...host, disk: { ...host.disk, rename } };
}

/**
 * Plans a kill right after a rename that switches the database, so that the next boot reads a name that is not durable
 * yet.
 */
function killsAtRenames(random: Random, { settings }: EtcdContext): readonly object[] {
  if (!settings.hasFaults) return [];
  const when = { on: "mark", name: CURRENT_RENAMED, afterUs: SETUP_US, count: random.between(1, 4) } as const;
  return [interrupt("kill", "trigger", { when, forUs: random.logarithmic(1_000, 40_000) })];
}

/** Runs the member. Some boots first take an offline backup of the files that the previous crash left. */
async function backUpAndRun(host: Host, context: EtcdContext): Promise<void> {
  if (host.random.chance(400_000)) {
    const backup = await orExit(host, () => orNull(backUpMember(host)));
    if (backup !== null) host.observe("etcd.offline-backup", () => backup);
  }
  await runMember(host, context);
}

function largeOperations(random: Random, context: EtcdContext): PlannedOperation[] {
  return etcdOperations(random, context).map((operation) => {
    const put = operation.value as { readonly value?: string };
    if (operation.f !== "kv/put" || !put.value) return operation;
    return { ...operation, value: { ...put, value: put.value.padEnd(VALUE_BYTES, ".") } };
  });
}

/**
 * The liveness condition that each member keeps only its current database, and at most one newer one for a snapshot
 * transfer. It is waived if a removal failed, because only the next boot retries that.
 */
function tidy(control: Control, { nodes }: EtcdContext): Eventually {
  const pending = (): string | null => {
    if (control.world.properties.marks.has("etcd.removal-failed")) return null;
    for (const host of nodes) {
      const { disk } = control.host(host);
      if (control.stateOf(host) === "down" || disk.hasLastingHarm) continue;
      const files = disk.visibleFiles().filter(({ path }) => path.startsWith(STORE_DIRECTORY));
      const current = currentOf(files) ?? 0;
      const numbers = [...new Set(files.map(({ path }) => Number(path.split("/")[2])))].filter(Number.isInteger);
      if (numbers.length > 2 || numbers.some((number) => number < current))
        return `${host} uses database ${current}, but has the files of ${numbers.join(", ")}`;
    }
    return null;
  };
  return { name: "etcd-tidy", withinUs: APPLIED_US_MAX, pending };
}
