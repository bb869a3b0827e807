/** What a run without faults shows of the programs (run/fitted/learn.ts). Fitted plans are drawn from it (fitted.ts). */
import type { When } from "../../plan.ts";

/** A point that a host reaches after start-up, and the mean time between two of its occurrences. */
export type ProfiledPoint = { readonly on: When["on"]; readonly name: string; readonly gapUs: number };

/** A timer that is set no more often than it could expire, and when it first expires. */
export type Period = { readonly periodUs: number; readonly firstUs: number };

export type HostProfile = {
  /** The durations of its timers, at most one for each power of two, in ascending order. */
  readonly timeoutsUs: readonly number[];
  readonly points: readonly ProfiledPoint[];
  /** The hosts that it exchanged messages with. All clients are listed as `CLIENTS`. */
  readonly peers: readonly string[];
  readonly hasConnections: boolean;
  readonly hasDatagrams: boolean;
  readonly hasDisk?: boolean;
  readonly actions?: readonly string[];
  /** The kinds of nemesis/kinds/servers.ts that can affect it. */
  readonly serverFaults?: readonly string[];
  readonly periods?: readonly Period[];
  /** The names of its `command` points, those of start-up included. Learned only for "between-commands". */
  readonly commands?: readonly string[];
  /** The names of its `code` points, the rarest first. Learned only for storms, and absent if there is none. */
  readonly codePoints?: readonly string[];
};

export type Profile = {
  /** When the first operation succeeded, or without one, when the first message arrived. */
  readonly startUs: number;
  /** The usual time from an invocation to its completion. */
  readonly operationUs: number;
  /** Whether the programs go on working without operations. */
  readonly isBusyAlone: boolean;
  /** The length of the chaos phase, for a scenario that does not declare it. */
  readonly chaosUs: { readonly min: number; readonly max: number };
  /** The longest chaos phase that a few runs can afford. */
  readonly chaosUsMax?: number;
  /** By the name of each node. `CLIENTS` describes any one client. */
  readonly hosts: { readonly [name: string]: HostProfile };
  /** For storms: the same from a run with a heavy load and a failover, which also shows what is done only rarely. */
  readonly busyHosts?: { readonly [name: string]: HostProfile };
  /** The highest value of a setting with `isLoad` that runs can afford. */
  readonly loadMax?: number;
  /** The share of a usual run's events that its operations cause. The rest are heartbeats and polls. Default: all. */
  readonly operationsPerMille?: number;
};

/** No node has this name, because it is a built-in target. */
export const CLIENTS = "clients";

/** The mean time between two points that pass the filter. Infinite if there is none. */
export function gapUsOf({ points }: HostProfile, isCounted: (point: ProfiledPoint) => boolean): number {
  const perHour = points.filter(isCounted).reduce((sum, { gapUs }) => sum + Math.ceil(HOUR_US / gapUs), 0);
  return Math.ceil(HOUR_US / perHour);
}

const HOUR_US = 3_600_000_000;

/** The timeouts of all hosts, each once, in ascending order. */
export function timeoutsOf(hosts: Profile["hosts"]): number[] {
  return [...new Set(Object.values(hosts).flatMap(({ timeoutsUs }) => timeoutsUs))].sort((x, y) => x - y);
}
