/**
 * The definition that the membership scenarios share (membership, membership-partitions, membership-churn,
 * membership-wipe and membership-large).
 *
 * Clients change the replicated map through any node, and multicast texts. The slow timers taken from lashup (joins,
 * shuffles, anti-entropy, probes) are divided by the setting `pace`, so that minutes of cluster time fit into seconds.
 * Pings have their own settings, because the bound on failure detection is computed from them.
 */
import type { Sentences } from "../../run/definition/sentences.ts";
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { Program } from "../../sim/host.ts";
import {
  PING_DEFAULTS,
  type PingOptions,
  SWIM_DEFAULTS,
  type SwimOptions,
} from "../../systems/membership/detector/options.ts";
import { GM_DEFAULTS } from "../../systems/membership/gm/options.ts";
import { PROBE_DEFAULTS } from "../../systems/membership/gm/probe.ts";
import { KV_DEFAULTS } from "../../systems/membership/kv/options.ts";
import { MULTICAST_DEFAULTS } from "../../systems/membership/multicast/options.ts";
import { type MembershipOptions, membershipOptions } from "../../systems/membership/options.ts";
import { OVERLAY_DEFAULTS } from "../../systems/membership/overlay/options.ts";
import { mirror } from "./mirror.ts";
import { observedNode, plainNode, SERVICE_PORT } from "./program.ts";
import { tightened } from "./tight.ts";
import { MEMBERSHIP_TARGETS, watchMembership } from "./watch.ts";
import {
  createProcess,
  livenessOperations,
  VALUE_BYTES_MAX,
  membershipFinalOperations,
  membershipOperations,
} from "./workload.ts";
import { listenReentrantly } from "./reentrant-listeners.ts";
import { MEMBERSHIP_SETTINGS, type MembershipContext, type MembershipSettingsOverride } from "./settings.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import type { Setting, Settings } from "../../run/settings.ts";
import { CORE_DISK_POINTS, lastingChains } from "../features.ts";
import { withBootCountOnDisk } from "../boot-count.ts";
import { floorsOf } from "../floors.ts";
import { lastLoss } from "../last-losses.ts";
import { BUILT_IN, core } from "../listed.ts";

/**
 * True if the run uses the protocol monitor. It sees every datagram, which is slow, so it watches only a sample of the
 * larger clusters.
 */
function isObserved({ settings }: MembershipContext): boolean {
  return settings.nodes <= 6 || settings.isObserved;
}

/** The time allowed for a SWIM refutation to travel: two round trips at the network's worst latency without faults. */
const REFUTE_US = 400_000;
/** The maximum SWIM suspicion timeout. With a longer one, suspicions would outlast the chaos phase. */
const SUSPECT_US_MAX = 2_500_000;

const FORGETFUL = { refreshUs: 500_000, trimAfterUs: 2_500_000, trimEveryUs: 300_000 };
/**
 * The minimum length of a long partition. It exceeds a probe plus its suspicion timeout, and the lifetime of a record
 * with `isForgetful`.
 */
const CUT_US = SUSPECT_US_MAX + 1_000_000;
const TRANSFERS = ["gm-digest", "gm-records", "kv-page", "kv-answer", "kv-entry", "multicast-packet"];

/**
 * Returns the time allowed for convergence after healing. Two groups whose nodes all have enough neighbours reconnect
 * only through the probe of unreachable nodes, which tries each of them once per `sweepUs`. The map then needs two
 * rounds of anti-entropy, each of which waits up to twice its period.
 */
export function healUsOf({ probe, kv }: MembershipOptions): number {
  return 5_000_000 + probe.sweepUs + 4 * kv.entropyEveryUs;
}

export type MembershipVariant = {
  readonly name: string;
  readonly title: string;
  readonly kinds: readonly FaultKind[];
  readonly settings?: MembershipSettingsOverride & {
    [name in "hasBoundedDrift" | "isSmall" | "hasUntidyData"]?: Setting;
  };
  readonly hasReentrantListeners?: boolean;
  readonly hasLastingChains?: boolean;
  readonly covers?: Scenario["covers"];
  readonly intensityPerMille?: number;
  readonly plan?: Scenario<typeof MEMBERSHIP_SETTINGS>["plan"];
  readonly copyingRunsPerMillion?: number;
  readonly operationsMin?: number;
  readonly limits?: Scenario["limits"];
  /** Whether the scenario runs by default. False for large clusters, whose runs take minutes. */
  readonly default?: boolean;
};

export function membershipScenario(variant: MembershipVariant): Scenario {
  const kindsOf = (settings: { readonly [name: string]: unknown }): readonly FaultKind[] =>
    variant.kinds.filter((kind) => kind !== "clock-rho" || settings["hasBoundedDrift"] !== true);
  return scenario({
    name: variant.name,
    title: variant.title,
    ...core(variant.name),
    copyingRunsPerMillion: variant.copyingRunsPerMillion ?? BUILT_IN.copyingRunsPerMillion,
    covers: variant.covers ?? [],
    checksLeaks: { files: 1, sockets: 7, timers: 16 },
    sentences: async (): Promise<Sentences> => (await import("./sentences.ts")).membershipSentences(),
    aimsFaults: variant.plan === undefined,
    default: variant.default ?? true,
    settings: { ...MEMBERSHIP_SETTINGS, ...variant.settings },
    node: (name, context) => async (host) => {
      if (context.settings.detector === "swim")
        for (const end of ["dead", "refuted"]) host.sometimes(false, `swim.suspect-${end}`);
      await programOf(
        variant,
        name,
        context,
      )(context.settings.countsBootsOnDisk ? await withBootCountOnDisk(host) : host);
    },
    client: (host, context) => createProcess(host, { port: SERVICE_PORT, nodes: context.nodes }),
    operations: membershipOperations,
    livenessOperations,
    finalOperations: membershipFinalOperations,
    faults: {
      kinds: variant.kinds,
      variant: (settings) => ({ kinds: kindsOf(settings) }),
      // The map has no quorums, so any number of nodes may lose their disks, along with the data that only they had.
      lastingHarmMax: ({ nodes }) => nodes,
      selfQuarantined: variant.kinds,
      coldStarts: {},
      intensityPerMille: variant.intensityPerMille ?? 1000,
      points: {
        disk: CORE_DISK_POINTS,
        message: ["join-success", "neighbour-accept", "disconnect", "gm-records", "multicast-packet", "kv-entry"],
        mark: ["kv.journal-replaced", "multicast.grafted"],
      },
      episodes: (settings) => chainsOf(variant, settings),
    },
    targets: MEMBERSHIP_TARGETS,
    watch: (control, context, options) =>
      watchMembership(control, context, {
        ...options,
        membership: optionsOf(context),
        healUs: healUsOf(optionsOf(context)),
        checksDetection: !kindsOf(context.settings).includes("clock-rho"),
        checksProtocol: isObserved(context),
        // A small passive view may evict the last running node that it knows. The node can then rejoin only through the
        // contacts.
        needsContacts: context.settings.isTight,
      }),
    checks: [],
    ...(variant.plan === undefined ? {} : { plan: variant.plan }),
    ...(variant.limits === undefined ? {} : { limits: variant.limits }),
    floors: floorsOf(variant.operationsMin ?? 10),
  });
}

function programOf(variant: MembershipVariant, name: string, context: MembershipContext): Program {
  const options = optionsOf(context);
  if (isObserved(context)) return observedNode(options, name === context.nodes.at(-1));
  return plainNode(options, (host, membership) => {
    // Add reentrant listeners only without the protocol monitor, which would attribute a listener's write to the
    // current client request.
    if (variant.hasReentrantListeners) listenReentrantly(host, membership, options.kv.flushUs);
    // Check change notifications with `mirror` only in small clusters. It compares them against all records, which
    // would dominate the cost of a large run.
    if (context.nodes.length <= 20) mirror(host, membership);
  });
}

function chainsOf(variant: MembershipVariant, settings: Settings): FaultChains {
  return {
    ...(variant.hasLastingChains && lastingChains(settings, TRANSFERS, { boundUs: CUT_US })),
    ...lastLoss(settings),
    recovery: {
      disk: ["sync", "rename"],
      message: ["join-success", "neighbour-accept", "gm-digest", "kv-page", "kv-entry"],
      mark: ["gm.epoch-lost", "kv.peer-booted"],
    },
    transfers: TRANSFERS,
    damage: ["wipe"],
    lateCopiesUs: 1_000_000,
  };
}

/** Returns lashup's table of ping timeouts, with the logarithm base replaced by the setting `patienceBase`. */
function patienceOf({ patienceBase }: MembershipContext["settings"]): PingOptions["patience"] {
  return PING_DEFAULTS.patience.map((step) => ({ ...step, baseMillionths: patienceBase }));
}

/**
 * Returns SWIM timeouts that are short enough for a suspicion to end within a run. Each neighbour is probed once per
 * cycle over the view, so the suspicion timeout allows whole cycles, plus the travel time of the suspicion and its
 * refutation.
 */
function suspicionOf({
  directUs,
  indirectUs,
  suspectTurns,
  roundUs,
  activeViewMax,
}: MembershipContext["settings"]): Pick<SwimOptions, "directUs" | "indirectUs" | "suspectUs"> {
  const turnUs = 2 * roundUs * activeViewMax;
  const suspectUs = Math.min(SUSPECT_US_MAX, REFUTE_US + suspectTurns * turnUs);
  return { directUs, indirectUs, suspectUs };
}

export function optionsOf({ nodes, settings }: MembershipContext): MembershipOptions {
  const paced = (timeUs: number): number => Math.max(1_000, Math.floor(timeUs / settings.pace));
  const round = { roundUs: settings.roundUs, startUs: 500_000, lateUs: 3 * settings.roundUs };
  const { activeViewMax } = settings;
  const options = membershipOptions({
    contacts: nodes.slice(0, settings.contacts),
    // If the only contact node has disk damage before any other node has joined, no peer can repair its data. Let it
    // start without the damaged data, instead of refusing to start.
    skipsDamage: settings.contacts === 1,
    overlay: {
      activeViewMax,
      passiveViewMax: 6 * activeViewMax,
      firstJoinUs: paced(OVERLAY_DEFAULTS.firstJoinUs),
      joinUs: Math.max(100_000, paced(OVERLAY_DEFAULTS.joinUs)),
      joinTimeoutUs: Math.max(100_000, paced(OVERLAY_DEFAULTS.joinTimeoutUs)),
      firstNeighbourUs: paced(OVERLAY_DEFAULTS.firstNeighbourUs),
      neighbourUs: paced(OVERLAY_DEFAULTS.neighbourUs),
      neighbourShortUs: Math.max(100_000, paced(OVERLAY_DEFAULTS.neighbourShortUs)),
      neighbourAloneUs: Math.max(100_000, paced(OVERLAY_DEFAULTS.neighbourAloneUs)),
      recommendUs: paced(OVERLAY_DEFAULTS.recommendUs),
      firstShuffleUs: paced(OVERLAY_DEFAULTS.firstShuffleUs),
      shuffleUs: paced(OVERLAY_DEFAULTS.shuffleUs),
      shuffleSparseUs: paced(OVERLAY_DEFAULTS.shuffleSparseUs),
      shuffleAloneUs: paced(OVERLAY_DEFAULTS.shuffleAloneUs),
      saveUs: paced(OVERLAY_DEFAULTS.saveUs),
    },
    detector:
      settings.detector === "swim"
        ? { kind: "swim", swim: { ...SWIM_DEFAULTS, ...round, ...suspicionOf(settings) } }
        : { kind: "ping", ping: { ...PING_DEFAULTS, ...round, patience: patienceOf(settings) } },
    gm: {
      refreshUs: paced(GM_DEFAULTS.refreshUs),
      ...(settings.isForgetful ? FORGETFUL : {}),
      updateUs: paced(GM_DEFAULTS.updateUs),
      resyncUs: paced(GM_DEFAULTS.resyncUs),
      digestUs: paced(GM_DEFAULTS.digestUs),
    },
    probe: { probeUsMin: paced(PROBE_DEFAULTS.probeUsMin), sweepUs: paced(PROBE_DEFAULTS.sweepUs) },
    multicast: {
      isDeduplicated: settings.isDeduplicated,
      // Shorten the retention of packets. Otherwise, announcing them to new neighbours would mask failures of the map's
      // anti-entropy.
      keepUs: Math.max(1_000_000, paced(MULTICAST_DEFAULTS.keepUs)),
    },
    kv: {
      entropyStartUs: paced(KV_DEFAULTS.entropyStartUs),
      entropyEveryUs: paced(KV_DEFAULTS.entropyEveryUs),
      purgeUs: paced(KV_DEFAULTS.purgeUs),
      journalBytesMax: settings.journalBytesMax,
      rejectBytes: VALUE_BYTES_MAX,
    },
  });
  return settings.isTight ? tightened(options, nodes.length) : options;
}
