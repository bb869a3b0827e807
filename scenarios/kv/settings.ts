/** The settings that all scenarios of the KV store have. */
import type { ScenarioContext } from "../../run/scenario.ts";
import type { ScenarioExtension } from "../../run/scenario-extension.ts";
import type { SettingsOverride, SettingsSpec } from "../../run/settings.ts";
import { RAFT_SETTINGS } from "../raft/settings.ts";

/** Up to this value of `chunkBytes`, the store's small snapshots have several chunks. */
export const SMALL_CHUNK_BYTES = 100;

const OWN_SETTINGS = {
  sessionTtlUs: {
    kind: "integer",
    min: 2_000_000,
    max: 60_000_000,
    isLogarithmic: true,
    about: "time after which a client is closed, and replaced by one with new sessions",
  },
  sessions: {
    kind: "choice",
    of: ["ample", "ample", "ample", "ample", "ample", "ample", "short-lived", "few"],
    about:
      "short-lived: clients last a twelfth of sessionTtlUs; few: they make few calls; with both, one has several calls open",
  },
  transferEveryUs: {
    kind: "choice",
    of: [0, 0, 0, 0, 150_000, 600_000],
    about: "mean interval between leadership transfers; 0 disables them",
  },
  transferDraw: {
    kind: "integer",
    min: 1,
    max: 1_000_000,
    about: "seed for the times and targets of leadership transfers",
  },
  hasFollowerReads: { kind: "boolean", about: "clients send linearizable reads to followers too" },
  // The minimum is small so that some runs split the store's snapshots, which have only a few hundred bytes.
  chunkBytes: {
    kind: "integer",
    min: 16,
    max: 16_384,
    isLogarithmic: true,
    about: "maximum snapshot bytes per message",
  },
  batchBytesMax: {
    kind: "choice",
    of: [65_536, 65_536, 65_536, 120, 20],
    about: "maximum bytes of commands per append message",
  },
  readsMax: { kind: "choice", of: [4_096, 4_096, 4_096, 4_096, 2], about: "maximum reads that wait at one node" },
  hasCommitNotices: {
    kind: "boolean",
    inOlderRepros: false,
    about: "the leader tells its followers of each commit at once",
  },
  bufferBytes: { kind: "choice", of: [65_536, 65_536, 1_024], about: "send and receive buffers of a connection" },
  hasLoyalClients: {
    kind: "boolean",
    truePerMillion: 300_000,
    about: "with generated faults, two clients stay with a silent server for 1.5 s, as with a deposed leader",
  },
} as const;

export const KV_SETTINGS: Omit<typeof RAFT_SETTINGS, "chunkBytes"> & typeof OWN_SETTINGS = {
  ...RAFT_SETTINGS,
  ...OWN_SETTINGS,
};

/** The settings that a run has: those above, and any that its extensions add. */
export type KvSettings = typeof KV_SETTINGS & SettingsSpec;

export type KvContext = ScenarioContext<KvSettings>;

/** A feature of the KV scenarios. kv.ts lists those of `kv`. */
export type KvExtension = ScenarioExtension<KvSettings>;

/** The settings that a specialized KV scenario redefines, usually with a narrower range. */
export type KvSettingsOverride = SettingsOverride<typeof KV_SETTINGS>;

/**
 * Enables the monitors of each node's inputs in 80% of the runs. Used by `kv`, and by scenarios that focus on one part
 * of the protocol.
 */
export const FREQUENT_INPUT_CHECKS = {
  hasInputChecks: {
    kind: "boolean",
    truePerMillion: 800_000,
    about: "monitors verify each node's response to each input",
  },
} as const;

/**
 * Settings under which no KV client is closed and replaced during a run. Scenarios that require writes to complete use
 * them.
 */
export const LASTING_SESSIONS = {
  sessions: { kind: "choice", of: ["ample"], about: "each client makes one call at a time" },
  sessionTtlUs: {
    kind: "choice",
    of: [60_000_000],
    about: "longer than a run, so that no client is replaced",
  },
} as const;
