/**
 * Scenarios in which the leader serves reads under a lease, without contacting its followers, while clocks drift up to
 * the declared limit.
 *
 * kv-late-answers has a directed plan: the followers' replies are delayed, and then the leader's messages are dropped.
 * The followers elect a new leader while their delayed replies still reach the old leader.
 */
import { FAULT_KINDS } from "../../nemesis/kinds/registry.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { kvScenario, leaseKinds } from "./base.ts";
import { leaseReads } from "./features.ts";
import { FREQUENT_INPUT_CHECKS } from "./settings.ts";

const LATE_US = 1_000_000;
const ELECTION_TIMEOUT_US = 150_000;
/**
 * Delay of the followers' replies. It is longer than their election timeout, but too short for the leader to conclude
 * that it has lost its quorum.
 */
const DELAY_US = 260_000;
/**
 * Time between the start of the delay and the partition. By then, the leader receives a steady stream of delayed
 * replies.
 */
const STEADY_US = 600_000;
const FOR_US = 1_500_000;
const hasLeaseReads = { kind: "choice", of: [true], about: "the leader serves reads under a lease" } as const;

export const kvLateAnswers: Scenario = kvScenario({
  ...listed("kv-late-answers"),
  kinds: ["delay", "partition"],
  settings: {
    ...FREQUENT_INPUT_CHECKS,
    hasLeaseReads,
    nodes: { kind: "choice", of: [3, 5], about: "members of the group" },
    chaosUs: { kind: "choice", of: [3_200_000], about: "long enough for the old leader and a new one" },
    pace: { kind: "choice", of: ["usual"], about: "clients are active throughout the run" },
    hasCheckQuorum: { kind: "choice", of: [true], about: "followers ignore candidates while they have a live leader" },
    electionTimeoutUsMin: {
      kind: "choice",
      of: [ELECTION_TIMEOUT_US],
      about: "minimum election timeout; shorter than the delay of the responses",
    },
    transferEveryUs: { kind: "choice", of: [0], about: "no leadership transfers; only a timeout changes the leader" },
  },
  plan: () => ({
    format: 1,
    faults: [
      { kind: "delay", shape: "constant", meanUs: DELAY_US, links: ["follower>leader"], atUs: LATE_US, forUs: FOR_US },
      {
        kind: "partition",
        shape: "one-way",
        direction: "out",
        hosts: ["leader"],
        cutClients: false,
        atUs: LATE_US + STEADY_US,
        forUs: FOR_US,
      },
    ],
  }),
  extensions: [leaseReads],
});

export const kvLeaseReads: Scenario = kvScenario({
  ...listed("kv-lease-reads"),
  kinds: leaseKinds(FAULT_KINDS),
  settings: {
    ...FREQUENT_INPUT_CHECKS,
    hasLeaseReads,
    hasCheckQuorum: { kind: "choice", of: [true], about: "followers ignore candidates while they have a live leader" },
  },
  extensions: [leaseReads],
  intensityPerMille: 1500,
  storms: true,
});
