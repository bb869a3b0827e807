/** The scenarios of the etcd store. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "kv-watch",
    title: "etcd store: watches with ranges, filters, progress notifications and slow members",
    default: false,
    load: async () => (await import("./watch-parts.ts")).kvWatch,
  },
  {
    name: "kv-compaction",
    title: "etcd store: frequent compaction close to the newest revision",
    default: false,
    load: async () => (await import("./compaction.ts")).kvCompaction,
  },
  {
    name: "kv-figure-8",
    title: "etcd store: entries truncated from a leader's log are committed later (Raft figure 8)",
    default: false,
    load: async () => (await import("./figure-8.ts")).kvFigure8,
  },
  {
    name: "kv-txn",
    title: "etcd store: transactions with comparisons, branches and nesting",
    default: false,
    load: async () => (await import("./txn.ts")).kvTxn,
  },
  {
    name: "kv-kubernetes",
    title: "etcd store: Kubernetes-style conditional updates, paged lists and watch caches",
    default: false,
    load: async () => (await import("./kubernetes.ts")).kvKubernetes,
  },
  {
    name: "kv-lease",
    title: "etcd store: locks and leases across leader changes",
    default: false,
    load: async () => (await import("./lease.ts")).kvLease,
  },
  {
    name: "kv-operator",
    title: "etcd store: an operator replaces wiped and quarantined members",
    default: false,
    load: async () => (await import("./operator.ts")).kvOperator,
  },
  {
    name: "kv-open-cluster",
    title: "etcd store as served: members are added, moved and removed by URL, through any member",
    default: false,
    load: async () => (await import("./open-cluster.ts")).kvOpenCluster,
  },
  {
    name: "kv-repair",
    title: "etcd store: a member repairs its corrupt log from its peers",
    default: false,
    load: async () => (await import("./repair.ts")).kvRepair,
  },
  {
    name: "etcd-brief",
    title: "etcd store as served: a short run of etcd-recovery",
    default: true,
    load: async () => (await import("./recovery.ts")).etcdBrief,
  },
  {
    name: "etcd-recovery",
    title: "etcd store as served: crashes during saves, snapshot transfers, conversion and recovery",
    default: false,
    load: async () => (await import("./recovery.ts")).etcdRecovery,
  },
  {
    name: "kv-etcd",
    title: "etcd store on Raft: revisions, transactions, leases and watches under all fault families",
    default: false,
    load: async () => (await import("./etcd.ts")).kvEtcd,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
