/** The settings that all CRDT store scenarios share. Each scenario adds its own. */
import type { ScenarioContext } from "../../run/scenario.ts";
import { COUNTS_BOOTS_ON_DISK } from "../boot-count.ts";
import { type Feature, HEALING_ALL, outsiders } from "../features.ts";
import { lossFeatures } from "../last-losses.ts";
import { PACE_SETTING } from "../pace.ts";
import type { ScenarioExtension } from "../../run/scenario-extension.ts";

/**
 * The common settings of the CRDT store scenarios. Their size limits are small and random, which makes rare paths
 * common: dropped deltas, full-state transfers and snapshots.
 */
const OWN_SETTINGS = {
  nodes: { kind: "choice", of: [2, 3, 3, 3, 4, 5, 6], about: "replicas" },
  clients: { kind: "integer", min: 3, max: 5, about: "client processes" },
  chaosUs: {
    kind: "integer",
    min: 800_000,
    max: 1_600_000,
    about: "length of the chaos phase, in microseconds of simulation time",
  },
  latencyUs: { kind: "integer", min: 200, max: 5_000, isLogarithmic: true, about: "mean one-way latency of a link" },
  thinkUsMax: {
    kind: "integer",
    min: 20_000,
    max: 80_000,
    isLogarithmic: true,
    about: "maximum think time between a client's operations",
  },
  readPerMille: { kind: "integer", min: 100, max: 400, about: "share of reads among operations" },
  ofReadPerMille: {
    kind: "integer",
    min: 0,
    max: 800,
    about: "share of removes and writes that use the context of the client's earlier read",
  },
  strayPerMille: {
    kind: "integer",
    min: 0,
    max: 500,
    about: "share of operations sent to a replica other than the client's usual one",
  },
  roundUs: {
    kind: "integer",
    min: 12_000,
    max: 60_000,
    isLogarithmic: true,
    about: "maximum interval between replication rounds",
  },
  roundBytesMax: {
    kind: "integer",
    min: 150,
    max: 3_000,
    isLogarithmic: true,
    about: "maximum bytes sent to one peer per round",
  },
  mode: {
    kind: "choice",
    of: ["deltas", "deltas", "operations"],
    isCovered: true,
    about: "whether replicas exchange deltas or operations",
  },
  logCountMax: {
    kind: "integer",
    min: 2,
    max: 64,
    isLogarithmic: true,
    about: "maximum deltas or operations buffered for unresponsive peers",
  },
  holdBackCountMax: {
    kind: "integer",
    min: 1,
    max: 64,
    isLogarithmic: true,
    about: "maximum operations held back for causal delivery",
  },
  journalBytesMax: {
    kind: "integer",
    min: 200,
    max: 8_000,
    isLogarithmic: true,
    about: "journal size that triggers a snapshot",
  },
  copies: {
    kind: "choice",
    of: [0, 0, 1, 2],
    about: "other replicas that must have an update before it is acknowledged",
  },
  continuesDecoded: {
    kind: "boolean",
    truePerMillion: 400_000,
    inOlderRepros: false,
    about: "replicas replace their state by its decoded encoding, and continue from that",
  },
  decodePeriod: {
    kind: "integer",
    min: 1,
    max: 20,
    isLogarithmic: true,
    about: "with continuesDecoded: changes of a state between two decodings",
  },
  hasAwkwardValues: {
    kind: "boolean",
    truePerMillion: 200_000,
    inOlderRepros: false,
    about: "empty, long and ill-formed texts, and numbers near 2^31 and 2^32",
  },
  clockStart: {
    kind: "choice",
    of: [0, 0, 0, 0, 0, 0, 2_147_483_644, 4_294_967_292],
    inOlderRepros: 0,
    about: "first value of logical clocks, and of the dots of n1",
  },
  listsItself: { kind: "boolean", inOlderRepros: false, about: "a replica's peers include itself, and one name twice" },
  hasSecondReplica: {
    kind: "boolean",
    truePerMillion: 200_000,
    inOlderRepros: false,
    about: "n1 also runs a replica without peers, which gets nested updates and damaged files",
  },
  countsBootsOnDisk: COUNTS_BOOTS_ON_DISK as typeof COUNTS_BOOTS_ON_DISK,
  isWatchedClosely: { kind: "boolean", truePerMillion: 200_000, about: "monitors compare states at every step" },
  timeoutUs: { kind: "integer", min: 150_000, max: 600_000, about: "client timeout for an operation" },
  healing: HEALING_ALL as typeof HEALING_ALL,
} as const;

export type CrdtSettings = typeof OWN_SETTINGS & {
  readonly hasOutsiders: Feature;
  readonly pace: typeof PACE_SETTING;
  readonly type: {
    readonly kind: "choice";
    readonly of: readonly string[];
    readonly isCovered: true;
    readonly about: string;
  };
};

export type CrdtContext = ScenarioContext<CrdtSettings>;
export type CrdtExtension = ScenarioExtension<CrdtSettings>;

/**
 * Returns the common settings of a CRDT store scenario. `types` lists the CRDT types from which a run picks one. Repeat
 * a name to make it likelier.
 */
export function crdtSettings(types: readonly string[]): CrdtSettings {
  return {
    ...OWN_SETTINGS,
    pace: PACE_SETTING,
    hasOutsiders: outsiders(300_000, { nodes: [3, 4, 5, 6], copies: [1, 0] }),
    ...lossFeatures({ kill: 40_000, "power-loss": 60_000, "disk-rot": 60_000, "disk-rollback": 60_000, wipe: 220_000 }),
    type: { kind: "choice", of: types, isCovered: true, about: "the CRDT type under test" },
  };
}
