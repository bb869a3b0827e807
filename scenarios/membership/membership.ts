/** The scenarios of membership. base.ts has the definition that they share. */
import { FAULT_KINDS, kindsOfFamily } from "../../nemesis/kinds/registry.ts";
import type { Random } from "../../sim/random.ts";
import { feature, withOtherProgram, withOutsiders, withStorms } from "../features.ts";
import { withOldClocks } from "../untidy.ts";
import { membershipScenario } from "./base.ts";
import { servedPart } from "./served.ts";
import { MEMBERSHIP_SETTINGS } from "./settings.ts";
import { turnoverGoal, withTurnover } from "./turnover.ts";
import type { Goal } from "../../run/goals/goal.ts";
import { type Scenario, type ScenarioContext, scenario } from "../../run/scenario.ts";
import { extended } from "../../run/scenario-extension.ts";
import { lowering } from "../knobs.ts";
import { MEMBERSHIP_KNOBS } from "./knobs.ts";
import { listed } from "./index.ts";
import { LOSSES } from "../../nemesis/draw/last-loss.ts";
import { lossFeatures, lossesInModes } from "../last-losses.ts";

/**
 * The main membership scenario, with all features, and all fault kinds except `disk-latent`. An unreadable sector makes
 * every boot of its node fail (docs/libraries/membership.md), so nothing could be checked after healing. If clocks may
 * exceed their drift bound, the time to detect a crash is measured but not checked.
 */
const withAllFeatures = withOtherProgram(
  membershipScenario({
    ...listed("membership"),
    kinds: FAULT_KINDS.filter((kind) => kind !== "disk-latent"),
    settings: {
      detector: { ...MEMBERSHIP_SETTINGS.detector, isCovered: true },
      isSmall: feature(500_000, "at most six nodes and the shortest chaos phase, for more runs in the same time", {
        nodes: [5, 3, 4, 6],
        chaosUs: [4_000_000],
      }),
      hasUntidyData: feature(300_000, "keys and members are any text or of a wrong type, and counters pass 2^32"),
      hasBoundedDrift: feature(700_000, "no clock-rho, so that the time to detect a crash is checked", {
        latencyUs: [],
      }),
      ...lossFeatures({
        kill: 30_000,
        "power-loss": 30_000,
        "disk-rot": 30_000,
        "disk-rollback": 30_000,
        wipe: 130_000,
      }),
    },
    covers: lossesInModes(LOSSES, [
      { isSmall: [true], detector: ["ping"] },
      { isSmall: [true], detector: ["swim"] },
    ]),
    hasReentrantListeners: true,
    hasLastingChains: true,
    intensityPerMille: 1_600,
  }),
  {
    name: "isServed",
    setting: feature(120_000, "runs membership-served, with the settings served.*", {
      nodes: [3, 2],
      clients: [2],
      healing: ["all"],
    }),
    prefix: "served",
    other: servedPart,
  },
);

const withServed = withOutsiders(withAllFeatures, { name: "servesWithOutsiders", of: "isServed", perMillion: 30_000 });

/** These runs alternate with those of `covers`, so that a short campaign has each of the scenario's three programs. */
const GOALS: readonly Goal[] = [
  turnoverGoal("names that expire", "hasShortDay", [1, 9]),
  turnoverGoal("tags in small messages", "hasSmallMessages", [5]),
  {
    what: "a node that stops and rejoins, and one without peers that refuses its files",
    importance: "guarantee",
    settings: { isServed: [true], "served.store": ["map"], "served.rejoins": [true], "served.hasLoneNode": [true] },
    reachedBy: "refusals",
    fromRuns: [3],
  },
  {
    what: "large documents",
    importance: "guarantee",
    settings: { isServed: [true], "served.store": ["documents"] },
    fromRuns: [7],
  },
  {
    what: "full pages, queues and views",
    settings: { isTight: [true], isSmall: [true] },
    sharesRun: true,
    fromRuns: [2],
  },
  {
    what: "records that are trimmed",
    settings: { isForgetful: [true], isSmall: [true] },
    sharesRun: true,
    fromRuns: [4],
  },
  {
    what: "listeners that call back into membership",
    importance: "guarantee",
    settings: { nodes: [7], isObserved: [false], isServed: [false], hasTurnover: [false] },
    prefers: { chaosUs: [4_000_000] },
    fromRuns: [6],
  },
];

export const membership: Scenario = scenario(
  extended(withStorms(withOldClocks(withTurnover(withServed, { hasDirectory: false }))), [
    lowering(MEMBERSHIP_KNOBS, "a map above the size limits of anti-entropy"),
    { goals: GOALS },
  ]),
);

/**
 * Splits the cluster in two for long enough that the sides drop each other as neighbours. They must reconnect
 * afterwards.
 */
export const membershipPartitions: Scenario = membershipScenario({
  ...listed("membership-partitions"),
  kinds: kindsOfFamily("network"),
  settings: { nodes: { kind: "integer", min: 6, max: 14, about: "nodes" } },
  plan: (random, { nodes, settings }: ScenarioContext) => {
    const chaosUs = settings.chaosUs;
    // Sometimes partition the cluster from the start, so that the two sides have never met.
    const atUs = random.chance(300_000) ? 1_000 : random.between(600_000, 2_000_000);
    const shuffled = random.shuffle(nodes);
    const cut = random.between(1, nodes.length - 1);
    return {
      format: 1,
      faults: [
        {
          kind: "partition",
          shape: "halves",
          hosts: shuffled.slice(0, cut),
          atUs,
          forUs: Math.max(1_000_000, 600_000 + chaosUs - atUs),
        },
      ],
    };
  },
});

export const membershipChurn: Scenario = membershipScenario({
  ...listed("membership-churn"),
  kinds: [
    "kill",
    "power-loss",
    "pause",
    "group-crash",
    "loss",
    "delay",
    "reorder",
    "duplicate",
    "disk-torn",
    "clock-step",
  ],
  intensityPerMille: 2_500,
});

export const membershipWipe: Scenario = membershipScenario({
  ...listed("membership-wipe"),
  kinds: ["wipe", "kill", "loss", "partition", "pause", "clock-backward", "disk-rollback"],
  plan: wipePlan,
});

/**
 * Returns a fault plan in which one node loses its disk late in the run, when its data is old and its neighbours
 * believe that it has that data. Its clock may also go backwards, so that it reuses an epoch. Other faults are rare,
 * because a node that crashes forgets what it believed about its neighbours.
 */
function wipePlan(random: Random, { nodes, settings }: ScenarioContext): unknown {
  const startUs = 600_000;
  const chaosUs = settings.chaosUs;
  const within = (fromPerMille: number, toPerMille: number): number =>
    startUs + Math.floor((chaosUs * random.between(fromPerMille, toPerMille)) / 1_000);
  const victim = random.pick(nodes);
  const other = random.pick(nodes);
  const atUs = within(400, 950);
  const faults: unknown[] = [{ kind: "wipe", hosts: [victim], atUs, forUs: random.between(20_000, 800_000) }];
  const perhaps = (perMillion: number, fault: () => unknown): void => {
    if (random.chance(perMillion)) faults.push(fault());
  };
  const window = (): { readonly atUs: number; readonly forUs: number } => ({
    atUs: within(0, 900),
    forUs: random.between(50_000, 1_500_000),
  });
  perhaps(300_000, () => ({ kind: "clock-backward", hosts: [victim], atUs: within(0, 400), forUs: chaosUs }));
  perhaps(200_000, () => ({ kind: "wipe", hosts: [other], ...window() }));
  perhaps(250_000, () => ({ kind: "loss", perMillion: random.between(20_000, 400_000), ...window() }));
  perhaps(200_000, () => ({ kind: "partition", shape: "isolate", hosts: [other], ...window() }));
  perhaps(150_000, () => ({ kind: "kill", hosts: [other], ...window() }));
  perhaps(100_000, () => ({ kind: "pause", hosts: [other], ...window() }));
  perhaps(100_000, () => ({ kind: "disk-rollback", hosts: [other], ...window() }));
  return { format: 1, faults };
}

/**
 * A large cluster, up to lashup's design target of 1,000 nodes (`--set nodes=1000`). The slow timers are shortened to a
 * tenth, but pings keep their default times.
 */
export const membershipLarge: Scenario = membershipScenario({
  ...listed("membership-large"),
  // Never copy messages in this scenario: one process would then hold a million member records.
  copyingRunsPerMillion: 0,
  kinds: ["kill", "power-loss", "pause", "group-crash", "partition", "loss", "delay"],
  settings: {
    nodes: { kind: "choice", of: [100, 300, 1_000], about: "nodes" },
    clients: { kind: "integer", min: 4, max: 4, about: "client processes" },
    activeViewMax: { kind: "integer", min: 7, max: 7, about: "maximum neighbours per node" },
    contacts: { kind: "integer", min: 3, max: 3, about: "contact nodes that every node knows at startup" },
    pace: {
      kind: "integer",
      min: 10,
      max: 10,
      about: "factor by which the slow timers are shortened from lashup's defaults",
    },
    roundUs: {
      kind: "integer",
      min: 100_000,
      max: 100_000,
      about: "interval between probes, each to the next neighbour",
    },
    isObserved: { kind: "boolean", truePerMillion: 0, about: "check membership-protocol; off unless set" },
    isTight: { kind: "boolean", truePerMillion: 0, about: "small limits; off unless set" },
    latencyUs: { kind: "integer", min: 500, max: 2_000, about: "mean one-way latency of a link" },
  },
  limits: { eventsMax: 200_000_000, runMsMax: 900_000 },
});
