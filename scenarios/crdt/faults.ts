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
 * What a replica's durable state survives: everything but a sector that stays unreadable (disk-latent), which keeps a
 * boot from reading its files. Harm may come to any number of disks: the obligations know which. For types that read
 * the wall clock.
 */
export const KINDS_WITH_WALL_CLOCK: readonly FaultKind[] = FAULT_KINDS.filter((kind) => kind !== "disk-latent");

/** Most types never read the wall clock. */
const KINDS: readonly FaultKind[] = KINDS_WITH_WALL_CLOCK.filter((kind) => !WALL_CLOCK_KINDS.includes(kind));

/** Each way of replication has its own messages and marks. A trigger on those of another would never fire. */
const POINTS = {
  deltas: { disk: CORE_DISK_POINTS, message: ["delta", "digest", "ack", "want", "part"], mark: ["crdt.delta-gap"] },
  operations: { disk: CORE_DISK_POINTS, message: ["operations", "have"], mark: ["crdt.held-back"] },
  keyed: { disk: CORE_DISK_POINTS, message: ["objects", "nodes", "have", "want"], mark: [] },
};

export function faultsOf(family: CrdtFamily<SettingsSpec>): FaultsDefinition<CrdtSettings> {
  return {
    kinds: family.kinds ?? KINDS,
    // Any number of disks may be harmed, unless trimming rests on some that are not.
    lastingHarmMax: (settings) => family.trimming?.(settings)?.catchUpPeers ?? settings.nodes,
    // A replica whose disk has forgotten something writes under a new actor name and takes everything from its peers.
    selfQuarantined: UNDETECTABLE_KINDS,
    killsClients: true,
    storms: true,
    intensityPerMille: 2000,
    points: unite(Object.values(POINTS)),
    variant: (settings) => ({ points: POINTS[family.types[settings.type]!.kind.isKeyed ? "keyed" : settings.mode] }),
    episodes: (settings) => episodesOf(family.types[settings.type]!.kind, settings),
  };
}

/** A replica recovers by rewriting its files and catching up. Transfers are whole states and comparisons of trees. */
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
