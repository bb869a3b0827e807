/** The scenarios of the etcd store. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "kv-watch",
    title: "watches of a store like etcd v3: parts of it, filters, progress, compactions, slow members",
    default: false,
    load: async () => (await import("./watch-parts.ts")).kvWatch,
  },
  {
    name: "kv-compaction",
    title: "a store like etcd v3 that is compacted all the time, near to its newest revision",
    default: false,
    load: async () => (await import("./compaction.ts")).kvCompaction,
  },
  {
    name: "kv-figure-8",
    title: "directed: entries that were cut off their leader's log are committed after all",
    default: false,
    load: async () => (await import("./figure-8.ts")).kvFigure8,
  },
  {
    name: "kv-txn",
    title: "transactions of every form on a store like etcd v3: comparisons, branches, nested ones",
    default: false,
    load: async () => (await import("./txn.ts")).kvTxn,
  },
  {
    name: "kv-kubernetes",
    title: "API servers of Kubernetes on a store like etcd v3: updates by revision, pages, caches",
    default: false,
    load: async () => (await import("./kubernetes.ts")).kvKubernetes,
  },
  {
    name: "kv-lease",
    title: "locks and leases of a store like etcd v3 while its leaders change",
    default: false,
    load: async () => (await import("./lease.ts")).kvLease,
  },
  {
    name: "kv-operator",
    title: "a store like etcd v3 whose operator replaces members, wiped and quarantined ones first",
    default: false,
    load: async () => (await import("./operator.ts")).kvOperator,
  },
  {
    name: "kv-repair",
    title: "directed: a member of a store like etcd v3 repairs its rotten log from the others",
    default: false,
    load: async () => (await import("./repair.ts")).kvRepair,
  },
  {
    name: "kv-etcd",
    title: "a store like etcd v3 on Raft: revisions, transactions, leases and watches under every fault",
    default: false,
    load: async () => (await import("./etcd.ts")).kvEtcd,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
