/**
 * The interface of monitors. A monitor receives the records that a system publishes about itself, in order, and reports
 * the rules that they violate.
 *
 * Monitors do not depend on the simulator: the runner (run/monitors.ts) or a test passes them the records. The types of
 * the records are in each system's record.ts, which the system also imports.
 */
import type { Mismatch } from "./differences.ts";

/** When and where a record was observed. */
export type Moment = {
  /** Virtual time in microseconds, unaffected by clock faults. */
  readonly timeUs: number;
  /** The host that published the record. */
  readonly host: string;
  /** The boot number of the host that published the record, starting at 1. */
  readonly incarnation: number;
  /** True if the host's disk lost data that its peers rely on, so that the simulator drops all its messages. */
  readonly isQuarantined: boolean;
  /**
   * The virtual time at which the host's latest blocking call ends or ended; none of its timers fires before then.
   * Absent if it made no such call.
   */
  readonly blockedUntilUs?: number;
};

/** A handler for each kind of record. `Records` maps each kind to its type. */
export type Listeners<Records> = {
  readonly [Kind in keyof Records]?: (record: Records[Kind], moment: Moment) => void;
};

/**
 * Host lifecycle records, which every monitor can listen to. Each record is the host's name. "host.up" is not sent for
 * first boots.
 */
export type HostRecords = {
  readonly "host.up": string;
  readonly "host.down": string;
  readonly "host.paused": string;
  readonly "host.resumed": string;
};

export type Violation = Mismatch & {
  /** A one-sentence description of the violation. Put actual and expected values in `differences`. */
  readonly message: string;
  /** The violated rule, if the monitor has several. It becomes the name of the verdict's property. */
  readonly property?: string;
  /** The host on which the violation happened. */
  readonly host?: string;
  /** The virtual time, in microseconds, at which the violation was found. */
  readonly timeUs?: number;
  /** The values that the message mentions, by name. */
  readonly evidence?: { readonly [name: string]: string | number };
  /**
   * Set if the broken rule only describes the current design of a built-in system, so that a correct change may break
   * it. The error's stack trace locates the rule.
   */
  readonly designRule?: Error | undefined;
};

/** Checks observations during a run. `Records` maps each kind of observation to its type. */
export type Monitor<Records> = {
  /** The name of the property that the monitor checks. */
  readonly name: string;
  /** A listener for each kind of observation. Its second argument says which host published the record, and when. */
  readonly listens: Listeners<Records & HostRecords>;
  /** The violations so far. The monitor appends each one as soon as it finds it. */
  readonly violations: readonly Violation[];
  /**
   * Called if the host's disk was wiped or damaged in or before this boot, so that the monitor can tolerate the loss of
   * its durable data.
   */
  forgive?(host: string, incarnation: number, timeUs: number): void;
  /** Checks what is still in progress when the run ends. Called once, after the last record. */
  finish?(timeUs: number): void;
  /** Returns the number of operations or records checked. Default: the number of records that the monitor received. */
  judged?(): number;
  /**
   * Returns the reason why the monitor had nothing to check, which makes its verdict unknown. Otherwise returns null.
   */
  idle?(): string | null;
};
