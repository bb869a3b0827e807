/**
 * Defines the stage: the description of a run's cluster, declared by the scenario or learned, from which all fault
 * patterns draw.
 */
import type { Random } from "../../sim/random.ts";
import type { DrawContext, Points } from "../kinds/record.ts";
import type { FaultKind } from "../kinds/registry.ts";
import type { Fault } from "../plan.ts";
import type { Spared } from "../reach.ts";
import type { FaultChains } from "./chains.ts";
import type { Endings } from "./cold-starts.ts";
import type { Fitting } from "./fitted/fitted.ts";
import { type Cluster, isWrite, profileOf } from "./fitted/hosts.ts";
import { CLIENTS, type Profile } from "./fitted/profile.ts";
import type { Pattern } from "./patterns.ts";
import type { Versions } from "./rollout.ts";
import type { Storm } from "./storms/storm.ts";
import type { Timing } from "./timing.ts";

export type GenerateOptions = {
  /** @internal The table of patterns, if the scenario adds rows to the usual one. */
  readonly patterns?: readonly Pattern[];
  /** The fault kinds that the scenario allows. */
  readonly kinds: readonly FaultKind[];
  readonly nodes: readonly string[];
  readonly clients: readonly string[];
  readonly groups: readonly string[];
  /** The symbolic targets that the scenario defines. If they include "leader", generated faults often target it. */
  readonly targets: readonly string[];
  /** Start of the chaos phase, which lasts until `endUs`. */
  readonly startUs: number;
  readonly endUs: number;
  /** Scales the number of faults. With all kinds allowed, 1000 gives about ten faults in four seconds. */
  readonly intensityPerMille?: number;
  /** The bound on clock drift that the scenario declares, in parts per million. Default: 200. */
  readonly driftPpmMax?: number;
  /**
   * The points that triggers may wait for. Default: disk operations that most storage code performs, and no messages.
   */
  readonly points?: Partial<Points>;
  /** If true, `kill` faults also target client hosts. Default: false. */
  readonly killsClients?: boolean;
  /** The chance that a message to a child process is followed by a `kill-child` fault. Default: drawn for each plan. */
  readonly childKillsPerMillion?: number;
  /** The fault kinds that are drawn for clients. Default: none. */
  readonly clientKinds?: readonly FaultKind[];
  readonly spared?: Spared;
  /** Fault kinds that should be frequent: most plans get additional faults of these kinds. Default: none. */
  readonly favouredKinds?: readonly FaultKind[];
  /** If set, faults are drawn from this learned profile of the programs (see fitted.ts), instead of by the swarm. */
  readonly fitting?: Fitting;
  /**
   * If true, every fault gets a trigger, provided that there are trigger points. By default, only some crashes, pauses,
   * partitions and holds get one.
   */
  readonly isAtPoints?: boolean;
  /** The fault chains that may be drawn in addition to the other faults. Default: none. */
  readonly episodes?: FaultChains;
  /**
   * Fits the durations of faults to the program's declared timeouts. With this option no plan is empty, and a longer
   * chaos phase does not increase the number of faults.
   */
  readonly timing?: Timing;
  /** The nodes that `upgrade` faults may target. Default: every node has two versions, and none is rolled back. */
  readonly versions?: Versions;
  /** If true, the plan also calls the program actions that the profile lists. Default: false. */
  readonly hasActions?: boolean;
  /**
   * The storm of this run: one theme of faults that repeats throughout, and replaces most other faults. Default: none.
   */
  readonly storm?: Storm;
  /** True if this is one of the runs whose chaos phase is several times as long as usual. */
  readonly isLong?: boolean;
  /** The crashes of all hosts with which this run ends. Default: none. */
  readonly endings?: Endings;
};

/**
 * The input of every fault pattern: `GenerateOptions` with defaults filled in. It always has a `profile`, so
 * `canAffect` works for every scenario.
 */
export type Stage = GenerateOptions &
  DrawContext &
  Cluster &
  Omit<Fitting, "profile"> & {
    readonly isLearned: boolean;
    /** True for the few seeds whose plan omits the swarm's faults and the fault chains. */
    readonly isCalm: boolean;
  };

/**
 * Draws the faults of one pattern. Returns none if the seed does not select the pattern, or if the run lacks the fault
 * kinds, hosts or time that it needs.
 */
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
    damaged: null,
    isLearned: fitting !== undefined,
    isCalm: fitting === undefined && timing === undefined && random.fork("calm").chance(CALM_PER_MILLION),
  };
}

/**
 * Returns a copy of the stage that ends when the programs run out of work. It has no disk trigger points if no node
 * writes to its disk.
 */
export function whileBusy(stage: Stage): Stage {
  const writes = !stage.isLearned || stage.nodes.some((node) => profileOf(stage, node).points.some(isWrite));
  return { ...stage, endUs: stage.busyUntilUs, points: { ...stage.points, disk: writes ? stage.points.disk : [] } };
}

/** Returns the stage with "kill" added to `clientKinds` if `killsClients` is set and the scenario allows kills. */
export function withClientKills(stage: Stage): Stage {
  const { killsClients, kinds, clientKinds = [] } = stage;
  return killsClients === true && kinds.includes("kill") ? { ...stage, clientKinds: [...clientKinds, "kill"] } : stage;
}

/**
 * Builds host profiles from the scenario's declarations, for runs without `timing: "auto"`. All trigger points get the
 * same frequency, so none counts as rare.
 */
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
