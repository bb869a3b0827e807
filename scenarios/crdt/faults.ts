/** The faults that a group of CRDT stores must survive. */
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import { FAULT_KINDS, type FaultKind, UNDETECTABLE_KINDS, WALL_CLOCK_KINDS } from "../../nemesis/kinds/registry.ts";
import { unite } from "../../run/compose/faults.ts";
import type { FaultsDefinition } from "../../run/definition/fault-policy.ts";
import type { SettingsSpec } from "../../run/settings.ts";
import type { StoreKind } from "../../systems/crdt-store/kind.ts";
import { CORE_DISK_POINTS } from "../features.ts";
import { lastLoss } from "../last-losses.ts";
import type { CrdtFamily } from "./base.ts";
import type { CrdtContext, CrdtSettings } from "./settings.ts";

/**
 * The fault kinds for CRDT types that read the wall clock. They are all kinds except "disk-latent", because a
 * permanently unreadable sector keeps a replica from starting. Any number of disks may be damaged, since the checks
 * track which ones were.
 */
export const KINDS_WITH_WALL_CLOCK: readonly FaultKind[] = FAULT_KINDS.filter((kind) => kind !== "disk-latent");

/** The default fault kinds. They omit wall-clock faults, because most types never read that clock. */
const KINDS: readonly FaultKind[] = KINDS_WITH_WALL_CLOCK.filter((kind) => !WALL_CLOCK_KINDS.includes(kind));

/**
 * The trigger points for faults in each replication mode. Each mode has its own messages and marks, so a trigger from
 * another mode would never fire.
 */
const POINTS = {
  deltas: { disk: CORE_DISK_POINTS, message: ["delta", "digest", "ack", "want", "part"], mark: ["crdt.delta-gap"] },
  operations: { disk: CORE_DISK_POINTS, message: ["operations", "have"], mark: ["crdt.held-back"] },
  keyed: { disk: CORE_DISK_POINTS, message: ["objects", "nodes", "have", "want"], mark: [] },
};

export function faultsOf(family: CrdtFamily<SettingsSpec>): FaultsDefinition<CrdtSettings> {
  return {
    kinds: family.kinds ?? KINDS,
    // Every disk may be damaged, except with trimming, which is safe only while at most `catchUpPeers` replicas lose
    // data.
    lastingHarmMax: (settings) => family.trimming?.(settings)?.catchUpPeers ?? settings.nodes,
    // Silent data loss needs no quarantine, because a restarted replica writes under a new actor name and fetches
    // missing updates from its peers.
    selfQuarantined: UNDETECTABLE_KINDS,
    killsClients: true,
    storms: true,
    coldStarts: {},
    intensityPerMille: 2000,
    points: unite(Object.values(POINTS)),
    variant: (settings) => ({ points: POINTS[family.types[settings.type]!.kind.isKeyed ? "keyed" : settings.mode] }),
    episodes: (settings) => episodesOf(family.types[settings.type]!.kind, settings),
  };
}

/**
 * Returns the fault chains for a run. They target recovery, in which a replica rewrites its files and catches up, and
 * transfers, which are full states or Merkle tree comparisons.
 */
function episodesOf({ isKeyed }: StoreKind, settings: CrdtContext["settings"]): FaultChains {
  const { mode, healing } = settings;
  const transfers = isKeyed ? ["nodes", "bucket", "want", "objects"] : ["part", "want"];
  const updates = isKeyed ? "objects" : mode === "deltas" ? "delta" : "operations";
  const recovery = { disk: ["write", "sync", "rename"], message: [...transfers, updates] };
  const abandoned = {
    transfers: isKeyed ? transfers : ["part", "part", updates],
    perMillion: 700_000,
    hasLateJoiners: true,
  };
  return { recovery, transfers, ...lastLoss(settings), ...(healing !== "all" && { abandoned }) };
}
