/** The one description of a run's cluster, declared or learned, from which all patterns draw. */
import type { Random } from "../../sim/random.ts";
import type { DrawContext, Points } from "../kinds/record.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import type { Spared } from "../reach.ts";
import type { FaultChains } from "./chains.ts";
import type { Fitting } from "./fitted/fitted.ts";
import { type Cluster, isWrite, profileOf } from "./fitted/hosts.ts";
import { CLIENTS, type Profile } from "./fitted/profile.ts";
import type { Versions } from "./rollout.ts";
import type { Storm } from "./storms/storm.ts";
import type { Timing } from "./timing.ts";

export type GenerateOptions = {
  /** The kinds that the scenario can execute. */
  readonly kinds: readonly FaultKind[];
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly groups: readonly string[];
  /** The scenario's symbolic targets. "leader" is chosen often. */
  readonly targets: readonly string[];
  /** The chaos phase. */
  readonly startUs: number;
  readonly endUs: number;
  /** Scales the number of faults. With all kinds allowed, 1000 gives about ten in four seconds. */
  readonly intensityPerMille?: number;
  /** The declared bound on drift; default 200. */
  readonly driftPpmMax?: number;
  /** Points that triggers may name; default: disk operations that most storage code has, and no messages. */
  readonly points?: Partial<Points>;
  /** Kills hosts of clients as well; default false. */
  readonly killsClients?: boolean;
  /** The kinds that are drawn for clients; default none. */
  readonly clientKinds?: readonly FaultKind[];
  readonly spared?: Spared;
  /** Draws the faults from a profile of the programs instead (fitted.ts). */
  readonly fitting?: Fitting;
  /**
   * Gives every fault a trigger, if there are points. By default, only some crashes, pauses, partitions and holds have
   * one.
   */
  readonly isAtPoints?: boolean;
  /** Chains of faults to draw in addition; default none. */
  readonly episodes?: FaultChains;
  /** Fits the faults to a program's timeouts. No plan is empty then, and a long phase has no more faults. */
  readonly timing?: Timing;
  /** For the kind `upgrade`. Default: every node has two versions, and none is rolled back. */
  readonly versions?: Versions;
  /** Also calls the actions that the profile names. Default: false. */
  readonly hasActions?: boolean;
  /** Takes the place of most other faults. Default: none. */
  readonly storm?: Storm;
  /** Whether the chaos phase has the length of a long run. */
  readonly isLong?: boolean;
};

/** The options with their defaults. It always has a `profile`, so `canAffect` works for every scenario. */
export type Stage = GenerateOptions &
  DrawContext &
  Cluster &
  Omit<Fitting, "profile"> & {
    readonly isLearned: boolean;
    /** The seed leaves out the swarm and the chains. */
    readonly isCalm: boolean;
  };

/** Returns no faults if chance decides so, or if the stage lacks the kinds, the hosts or the time. */
export type Draw = (random: Random, stage: Stage) => readonly Fault[];

const CALM_PER_MILLION = 33_000;
const DISK_POINTS: readonly string[] = ["sync", "sync-done", "append", "append-done"];

export function stageOf(random: Random, options: GenerateOptions): Stage {
  const { fitting, timing, startUs, endUs, driftPpmMax = 200 } = options;
  const { disk = DISK_POINTS, message = [], mark = [], state = [] } = options.points ?? {};
  const points = { disk, message, mark, state };
  return {
    ...options,
    ...(fitting ?? { profile: { hosts: declaredHosts(points, options) }, mayHarm: false }),
    points,
    driftPpmMax,
    busyUntilUs: Math.max(startUs + 1, Math.min(endUs, fitting?.busyUntilUs ?? endUs)),
    harmed: null,
    isLearned: fitting !== undefined,
    isCalm: fitting === undefined && timing === undefined && random.fork("calm").chance(CALM_PER_MILLION),
  };
}

/** The stage until the programs run out of work, and without disk points if no node writes. */
export function whileBusy(stage: Stage): Stage {
  const writes = !stage.isLearned || stage.nodes.some((node) => profileOf(stage, node).points.some(isWrite));
  return { ...stage, endUs: stage.busyUntilUs, points: { ...stage.points, disk: writes ? stage.points.disk : [] } };
}

/** For the patterns that treat `killsClients` like "kill" in `clientKinds`. */
export function withClientKills(stage: Stage): Stage {
  const { killsClients, kinds, clientKinds = [] } = stage;
  return killsClients === true && kinds.includes("kill") ? { ...stage, clientKinds: [...clientKinds, "kill"] } : stage;
}

/** Without `timing: "auto"`, what the scenario declares takes the place of a profile. No point is known to be rare. */
function declaredHosts(points: Points, { nodes, timing, episodes }: GenerateOptions): Profile["hosts"] {
  const timeoutsUs = [
    ...(timing?.timeoutsUs ?? []),
    ...(episodes?.failoverUs === undefined ? [] : [episodes.failoverUs]),
  ];
  const client = { timeoutsUs, points: [], peers: nodes, hasConnections: true, hasDatagrams: true };
  const all = (["disk", "message", "mark", "state"] as const).flatMap((on) =>
    points[on].map((name) => ({ on, name, gapUs: 1 })),
  );
  return { [CLIENTS]: client, ...Object.fromEntries(nodes.map((node) => [node, { ...client, points: all }])) };
}
