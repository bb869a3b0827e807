/** The scenarios of the key-value store on Raft. */
import { type Listed, type Listing, listingIn } from "../listed.ts";

export const SCENARIOS: readonly Listed[] = [
  {
    name: "kv",
    title: "linearizable KV on Raft, every fault by swarm",
    default: true,
    load: async () => (await import("./kv.ts")).kv,
  },
  {
    name: "kv-partitions",
    title: "KV on Raft: partitions of every shape, and links that lose, delay and damage",
    default: true,
    load: async () => (await import("./kv.ts")).kvPartitions,
  },
  {
    name: "kv-crashes",
    title: "KV on Raft: kills, power losses, pauses, wipes, groups that fail together",
    default: true,
    load: async () => (await import("./kv.ts")).kvCrashes,
  },
  {
    name: "kv-disk",
    title: "KV on Raft: every disk fault, with the crashes that make them count",
    default: true,
    load: async () => (await import("./kv.ts")).kvDisk,
  },
  {
    name: "kv-clocks",
    title: "KV on Raft: clocks that step, drift beyond their bound, freeze and run backwards",
    default: true,
    load: async () => (await import("./kv.ts")).kvClocks,
  },
  {
    name: "kv-calm",
    title: "KV on Raft without any fault",
    default: true,
    load: async () => (await import("./kv.ts")).kvCalm,
  },
  {
    name: "kv-deaf-leader",
    title: "directed: a leader that sends but cannot receive",
    default: true,
    load: async () => (await import("./one-way.ts")).kvDeafLeader,
  },
  {
    name: "kv-mute-leader",
    title: "directed: a leader that receives but cannot send",
    default: true,
    load: async () => (await import("./one-way.ts")).kvMuteLeader,
  },
  {
    name: "kv-cut-voters",
    title: "directed: voters that are cut off while the leader keeps a quorum",
    default: true,
    load: async () => (await import("./cut-voters.ts")).kvCutVoters,
  },
  {
    name: "kv-transfers",
    title: "directed: the lead is handed over, and nothing fails",
    default: true,
    load: async () => (await import("./transfers.ts")).kvTransfers,
  },
  {
    name: "kv-membership",
    title: "KV on Raft whose members are added, promoted, replaced and removed while faults strike",
    default: true,
    load: async () => (await import("./membership.ts")).kvMembership,
  },
  {
    name: "kv-late-answers",
    title: "directed: answers reach a leader that reads by a lease when another one is in office",
    default: false,
    load: async () => (await import("./lease-reads.ts")).kvLateAnswers,
  },
  {
    name: "kv-lease-reads",
    title: "KV on Raft whose leaders answer reads by a lease, without asking",
    default: false,
    load: async () => (await import("./lease-reads.ts")).kvLeaseReads,
  },
];

export const listed: (name: string) => Listing = listingIn(SCENARIOS);
