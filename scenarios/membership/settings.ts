/** The settings that all scenarios of membership have. */
import type { ScenarioContext } from "../../run/scenario.ts";
import type { SettingsOverride } from "../../run/settings.ts";
import { PACE_SETTING } from "../pace.ts";
import { COUNTS_BOOTS_ON_DISK } from "../boot-count.ts";

const OWN_SETTINGS = {
  nodes: {
    kind: "integer",
    min: 3,
    max: 12,
    about: "nodes; with more than the active view holds, nodes must evict neighbours",
  },
  clients: { kind: "integer", min: 2, max: 4, about: "client processes" },
  keys: { kind: "integer", min: 1, max: 6, about: "keys of the map" },
  keysDrift: { kind: "boolean", about: "keys are used in sequence, so that early keys stop changing" },
  chaosUs: {
    kind: "integer",
    min: 4_000_000,
    max: 9_000_000,
    about: "length of the chaos phase, in microseconds of simulation time",
  },
  thinkUsMax: {
    kind: "integer",
    min: 100_000,
    max: 400_000,
    isLogarithmic: true,
    about: "maximum think time between a client's operations",
  },
  contacts: { kind: "integer", min: 1, max: 3, about: "contact nodes that every node knows at startup" },
  activeViewMax: {
    kind: "integer",
    min: 2,
    max: 7,
    about: "maximum neighbours per node; the passive view is six times as large",
  },
  pace: {
    kind: "integer",
    min: 10,
    max: 40,
    isLogarithmic: true,
    about: "factor by which the slow timers are shortened from lashup's defaults",
  },
  detector: { kind: "choice", of: ["ping", "ping", "swim"], about: "the failure detector" },
  patienceBase: {
    kind: "choice",
    of: [1_007_000, 1_012_000, 1_018_000],
    about: "logarithm base of the ping timeout, in millionths; gives 660, 386 or 258 ms for round trips up to 100 ms",
  },
  directUs: {
    kind: "integer",
    min: 220_000,
    max: 300_000,
    about: "SWIM: timeout of a direct ping, after which other nodes ping the target",
  },
  indirectUs: {
    kind: "integer",
    min: 220_000,
    max: 400_000,
    about: "SWIM: timeout of the indirect pings, after which the target is suspected",
  },
  suspectTurns: {
    kind: "integer",
    min: 1,
    max: 3,
    about: "SWIM: suspicion timeout, in probe cycles of a full view; a round trip is added, and the maximum is 2.5 s",
  },
  roundUs: {
    kind: "integer",
    min: 20_000,
    max: 100_000,
    isLogarithmic: true,
    about: "interval between probes, each to the next neighbour; the actual interval is this or twice this",
  },
  isDeduplicated: { kind: "boolean", about: "multicast delivers each message once instead of once per tree" },
  isForgetful: {
    kind: "boolean",
    truePerMillion: 400_000,
    about:
      "nodes refresh their records every 0.5 s and trim stale ones after 2.5 s, so that trimming happens within a run",
  },
  isObserved: {
    kind: "boolean",
    truePerMillion: 200_000,
    about: "check membership-protocol also in a cluster of more than six nodes",
  },
  countsBootsOnDisk: COUNTS_BOOTS_ON_DISK as typeof COUNTS_BOOTS_ON_DISK,
  isTight: {
    kind: "boolean",
    truePerMillion: 400_000,
    about: "small pages, queues, caches and passive views, short random walks and a short time to live",
  },
  journalBytesMax: {
    kind: "integer",
    min: 1_024,
    max: 65_536,
    isLogarithmic: true,
    about: "size of the map's journal that triggers a snapshot",
  },
} as const;

export const MEMBERSHIP_SETTINGS: typeof OWN_SETTINGS & { readonly clientPace: typeof PACE_SETTING } = {
  ...OWN_SETTINGS,
  clientPace: PACE_SETTING,
};

export type MembershipContext = ScenarioContext<typeof MEMBERSHIP_SETTINGS>;

/** The settings that a specialized membership scenario overrides. */
export type MembershipSettingsOverride = SettingsOverride<typeof MEMBERSHIP_SETTINGS>;
