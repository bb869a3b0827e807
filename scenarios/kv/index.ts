/** The scenarios of the key-value store on Raft. */
import { core, type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "kv",
    title: "linearizable KV store on Raft, under all fault families",
    default: true,
    load: async () => (await import("./kv.ts")).kv,
  },
  {
    name: "kv-partitions",
    title: "KV on Raft: partitions, and lost, delayed or corrupt messages",
    default: true,
    load: async () => (await import("./kv.ts")).kvPartitions,
  },
  {
    name: "kv-crashes",
    title: "KV on Raft: kills, power loss, pauses, wiped disks and correlated crashes",
    default: true,
    load: async () => (await import("./kv.ts")).kvCrashes,
  },
  {
    name: "kv-disk",
    title: "KV on Raft: disk faults combined with crashes",
    default: true,
    load: async () => (await import("./kv.ts")).kvDisk,
  },
  {
    name: "kv-clocks",
    title: "KV on Raft: clocks that jump, drift, freeze and run backwards",
    default: true,
    load: async () => (await import("./kv.ts")).kvClocks,
  },
  {
    name: "kv-calm",
    title: "KV on Raft: no faults",
    default: true,
    load: async () => (await import("./kv.ts")).kvCalm,
  },
  {
    name: "kv-deaf-leader",
    title: "KV on Raft: the leader can send but not receive",
    default: true,
    load: async () => (await import("./one-way.ts")).kvDeafLeader,
  },
  {
    name: "kv-mute-leader",
    title: "KV on Raft: the leader can receive but not send",
    default: true,
    load: async () => (await import("./one-way.ts")).kvMuteLeader,
  },
  {
    name: "kv-cut-voters",
    title: "KV on Raft: voters are disconnected while the leader keeps a quorum",
    default: true,
    load: async () => (await import("./cut-voters.ts")).kvCutVoters,
  },
  {
    name: "kv-transfers",
    title: "KV on Raft: leadership transfers without faults",
    default: true,
    load: async () => (await import("./transfers.ts")).kvTransfers,
  },
  {
    name: "kv-membership",
    title: "KV on Raft: members are added, promoted, replaced and removed under faults",
    default: true,
    load: async () => (await import("./membership.ts")).kvMembership,
  },
  {
    name: "kv-load",
    title: "a group of seedbed/raft under a steady load or overload, on links of limited bandwidth",
    default: true,
    load: async () => (await import("./load.ts")).kvLoad,
  },
  {
    name: "kv-late-answers",
    title: "KV on Raft: heartbeat responses reach a lease holder after a new election",
    default: false,
    load: async () => (await import("./lease-reads.ts")).kvLateAnswers,
  },
  {
    name: "kv-lease-reads",
    title: "KV on Raft: the leader serves reads locally under a lease",
    default: false,
    load: async () => (await import("./lease-reads.ts")).kvLeaseReads,
  },
  {
    name: "kv-storage",
    title: "Raft's storage alone: crashes, disk errors, and recovery from damaged files",
    default: false,
    load: async () => (await import("./storage.ts")).kvStorage,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS, core);
