/** The settings that all Raft-based scenarios share. */
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Setting, SettingsSpec } from "../../run/settings.ts";
import { PACE_SETTING } from "../pace.ts";

/**
 * The limits are small and random, so that rare paths become common: snapshots, new log segments, log backtracking and
 * timeouts.
 */
const OWN_SETTINGS = {
  nodes: { kind: "choice", of: [3, 3, 3, 3, 5, 5, 5, 5, 5, 1], about: "members of the group" },
  clients: { kind: "integer", min: 5, max: 8, about: "client processes" },
  keys: { kind: "integer", min: 1, max: 5, about: "keys; the first receives half of the operations" },
  thinkUsMax: {
    kind: "integer",
    min: 25_000,
    max: 100_000,
    isLogarithmic: true,
    about: "maximum think time between a client's operations",
  },
  chaosUs: {
    kind: "integer",
    min: 3_000_000,
    max: 4_500_000,
    about: "length of the chaos phase, in microseconds of simulation time",
  },
  latencyUs: { kind: "integer", min: 200, max: 10_000, isLogarithmic: true, about: "mean one-way latency of a link" },
  electionTimeoutUsMin: {
    kind: "integer",
    min: 60_000,
    max: 180_000,
    isLogarithmic: true,
    about: "minimum election timeout; the maximum is twice this, and the heartbeat interval a third, at most 50 ms",
  },
  hasPreVote: {
    kind: "boolean",
    truePerMillion: 500_000,
    about: "PreVote: a node polls the voters before it raises its term",
  },
  hasCheckQuorum: {
    kind: "boolean",
    truePerMillion: 700_000,
    about: "CheckQuorum: a leader without a quorum steps down",
  },
  transport: {
    kind: "choice",
    of: ["datagrams", "datagrams", "datagrams", "connections"],
    about: "transport for Raft messages",
  },
  inflightMax: {
    kind: "integer",
    min: 1,
    max: 16,
    isLogarithmic: true,
    about: "maximum append messages in flight to one follower",
  },
  batchEntriesMax: {
    kind: "integer",
    min: 1,
    max: 64,
    isLogarithmic: true,
    about: "maximum entries per append message",
  },
  snapshotThresholdEntries: {
    kind: "integer",
    min: 5,
    max: 20,
    isLogarithmic: true,
    about: "entries between snapshots",
  },
  snapshotKeepEntries: {
    kind: "integer",
    min: 0,
    max: 3,
    about: "log entries retained after a snapshot; with 0 the log is empty until the next command",
  },
  segmentBytes: { kind: "integer", min: 2_048, max: 16_384, isLogarithmic: true, about: "size of a log segment" },
  chunkBytes: {
    kind: "integer",
    min: 128,
    max: 16_384,
    isLogarithmic: true,
    about: "maximum snapshot bytes per message",
  },
  attemptTimeoutUs: {
    kind: "integer",
    min: 60_000,
    max: 400_000,
    isLogarithmic: true,
    about: "timeout after which a client tries the next server",
  },
  operationTimeoutUs: {
    kind: "integer",
    min: 1_000_000,
    max: 3_000_000,
    about: "client timeout for an operation",
  },
  isWatchedClosely: {
    kind: "boolean",
    truePerMillion: 200_000,
    about: "monitors verify each acknowledgement against the durable contents of the disk",
  },
  hasInputChecks: {
    kind: "boolean",
    truePerMillion: 300_000,
    about: "monitors verify each node's response to each input",
  },
} as const;

/** The setting that enables checks of the durable files of a state machine that is stored in the LSM engine. */
export const STORE_CHECKS_SETTING = {
  kind: "boolean",
  truePerMillion: 300_000,
  inOlderRepros: false,
  about: "at each snapshot, a monitor verifies the keys and values in the engine's durable files",
} as const;

export const RAFT_SETTINGS: typeof OWN_SETTINGS & { readonly pace: typeof PACE_SETTING } = {
  ...OWN_SETTINGS,
  pace: PACE_SETTING,
};

/** The context of a run on `startReplica`. `transferDraw` seeds the choices of its simulated operators. */
export type ReplicaContext = ScenarioContext<
  typeof RAFT_SETTINGS & SettingsSpec & { readonly transferDraw: Extract<Setting, { readonly kind: "integer" }> }
>;
