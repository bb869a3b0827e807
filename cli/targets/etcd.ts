/**
 * The `seedbed live` targets `etcd` and `serve-etcd`: real etcd and Seedbed's implementation of it, tested with the
 * same workloads.
 */
import { type LiveTarget, target } from "../../run/live/index.ts";
import { ownProgram } from "../../runtime/processes/spawn.ts";
import { isHealthy, leader, memberFlags } from "./etcd/cluster.ts";
import { etcdWorkloads } from "./etcd/workloads.ts";

const CLUSTER = {
  isHealthy,
  roles: { leader },
  faults: ["partition", "kill", "pause"],
  // Faults last long enough for a leader election, which starts after 1 to 2 s.
  faultUs: { min: 2_000_000, max: 7_000_000 },
  // The limit for one operation is generous, because an operation may consist of several requests.
  operationUsMax: 40_000_000,
  healthyUsMax: 90_000_000,
} as const;

export const etcd: LiveTarget = target({
  name: "etcd",
  title: "a cluster of the installed etcd",
  requires: { etcd: "apt-get install etcd-server" },
  start: (node, context) => ["etcd", "--logger=zap", ...memberFlags(node, context)],
  workloads: etcdWorkloads({ dropsWaiters: true, avoidsKnownBugs: true }),
  ...CLUSTER,
});

export const serveEtcd: LiveTarget = target({
  name: "serve-etcd",
  title: "a cluster of `seedbed serve etcd`",
  start: (node, context) => [
    process.execPath,
    ...ownProgram("../main", import.meta.url),
    "serve",
    "etcd",
    // Open access is safe here, because the members are in network namespaces that only this run can reach.
    "--accept-open-access",
    ...memberFlags(node, context),
  ],
  workloads: etcdWorkloads({ dropsWaiters: false, avoidsKnownBugs: false }),
  ...CLUSTER,
});
