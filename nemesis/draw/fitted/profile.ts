/**
 * Defines the profile: what a run without faults reveals about the programs. run/fitted/learn.ts measures it, and
 * fitted.ts draws plans from it.
 */
import type { FaultKind } from "../../kinds/registry.ts";
import type { When } from "../../plan.ts";

/** A trigger point that a host reaches after start-up. `gapUs` is the mean time between its occurrences. */
export type ProfiledPoint = { readonly on: When["on"]; readonly name: string; readonly gapUs: number };

/**
 * A periodic timer, which is one that is set at most once per its own duration. `firstUs` is the time of its first
 * expiry.
 */
export type Period = { readonly periodUs: number; readonly firstUs: number };

export type HostProfile = {
  /** The durations of the host's timers, at most one for each power of two, in ascending order. */
  readonly timeoutsUs: readonly number[];
  readonly points: readonly ProfiledPoint[];
  /** The hosts with which this host exchanged messages. The single entry `CLIENTS` stands for all clients. */
  readonly peers: readonly string[];
  readonly hasConnections: boolean;
  readonly hasDatagrams: boolean;
  readonly hasDisk?: boolean;
  readonly actions?: readonly string[];
  /** The server fault kinds (see nemesis/kinds/servers.ts) that can affect this host. */
  readonly serverFaults?: readonly string[];
  /** The fault kinds that a program like this one must survive, such as "kill" if it keeps data (nemesis/added.ts). */
  readonly needs?: readonly FaultKind[];
  readonly periods?: readonly Period[];
  /**
   * The names of the host's `command` trigger points, including those reached during start-up. Learned only for the
   * condition "between-commands".
   */
  readonly commands?: readonly string[];
  /**
   * The names of the host's `code` trigger points, rarest first. Learned only for storms, and absent if there are none.
   */
  readonly codePoints?: readonly string[];
};

/** A question that remains open after the trial that restarts one program (run/fitted/keeping.ts). */
export type TrialFinding = {
  /** The nodes that run the program, or `CLIENTS`. */
  readonly hosts: readonly string[];
  /**
   * With "untested", the hosts get no crashes, and a pass reports that. With "undecided", the test must say whether the
   * hosts keep data. With "stuck", the system did not recover, so every plan repeats the restart.
   */
  readonly kind: "untested" | "undecided" | "stuck";
  /** The words with which the campaign's summary reports this finding. */
  readonly text: string;
};

export type Profile = {
  /** The time at which the first operation succeeded or, if none did, at which the first message arrived. */
  readonly startUs: number;
  /** The typical time from the invocation of a client operation to its completion. */
  readonly operationUs: number;
  /** True if the programs keep working when no client operation is running. */
  readonly isBusyAlone: boolean;
  /** The length of the chaos phase, for a scenario that does not declare it. */
  readonly chaosUs: { readonly min: number; readonly max: number };
  /** The longest chaos phase that is affordable for the few runs that are extended. */
  readonly chaosUsMax?: number;
  /** The profile of each node, by name. The entry `CLIENTS` describes a typical client. */
  readonly hosts: { readonly [name: string]: HostProfile };
  /**
   * The host profiles from a run with a heavy load and a failover, which also reveals rare behaviour. Storms use these
   * instead of `hosts`.
   */
  readonly busyHosts?: { readonly [name: string]: HostProfile };
  readonly trials?: readonly TrialFinding[];
  /** The nodes, or `CLIENTS`, that wrote no file, and yet lost no data when a trial restarted them. */
  readonly stateless?: readonly string[];
  /** The highest affordable value of a scenario setting that is marked `isLoad`. */
  readonly loadMax?: number;
  /**
   * The share of a typical run's events that client operations cause. The rest are heartbeats and polls. Default:
   * 1,000.
   */
  readonly operationsPerMille?: number;
};

/** The number of events that a run without faults would have in a chaos phase of `chaosUsMax`. */
export const EXTENDED_EVENTS = 100_000;

/** The name that stands for all clients in a profile. No node can have this name, because it is a built-in target. */
export const CLIENTS = "clients";

/**
 * Returns the mean time between occurrences of the host's trigger points that pass `isCounted`, or Infinity if no point
 * passes.
 */
export function gapUsOf({ points }: HostProfile, isCounted: (point: ProfiledPoint) => boolean): number {
  const perHour = points.filter(isCounted).reduce((sum, { gapUs }) => sum + Math.ceil(HOUR_US / gapUs), 0);
  return Math.ceil(HOUR_US / perHour);
}

const HOUR_US = 3_600_000_000;

/** Returns the distinct timeouts of all hosts, in ascending order. */
export function timeoutsOf(hosts: Profile["hosts"]): number[] {
  return [...new Set(Object.values(hosts).flatMap(({ timeoutsUs }) => timeoutsUs))].sort((x, y) => x - y);
}
