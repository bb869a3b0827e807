/**
 * The protocol of monitors. A monitor hears the records that a system observes of itself, in the order of its steps,
 * and notes which rules they break.
 *
 * It knows nothing of the simulator: whoever runs the system hands it the records (run/monitors.ts), or a test does.
 * The types of the records stand in the record.ts of each system, which the system imports too.
 */
import type { Mismatch } from "./differences.ts";

/** When and where a record was observed. */
export type Moment = {
  /** Virtual time in microseconds, unaffected by clock faults. */
  readonly timeUs: number;
  /** The host that published the record. */
  readonly host: string;
  /** The boot of that host, from 1. */
  readonly incarnation: number;
  /** True if the host's disk lost data that peers rely on. Its messages then reach no peer. */
  readonly isQuarantined: boolean;
  /** When the host's latest blocking call ends or ended, in virtual time. No timer fires before. Absent if it made none. */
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
  /** A one-sentence description. Values that differ belong in `differences`. */
  readonly message: string;
  /** The violated rule, if the monitor has several. It becomes the name of the verdict's property. */
  readonly property?: string;
  /** The host at which it happened. */
  readonly host?: string;
  /** When the violation was found. */
  readonly timeUs?: number;
  /** The values in the message, by name. */
  readonly evidence?: { readonly [name: string]: string | number };
  /** Marks a design rule of a built-in system, which a correct change may break. The stack names the rule. */
  readonly designRule?: Error | undefined;
};

/** Checks observations while the run goes on. `Records` maps each kind of observation to its type. */
export type Monitor<Records> = {
  /** The name of the property that the monitor checks. */
  readonly name: string;
  /** A listener for each kind of observation. Its second argument says which host published the record, and when. */
  readonly listens: Listeners<Records & HostRecords>;
  /** The monitor adds each violation to this list when it finds it. */
  readonly violations: readonly Violation[];
  /** The host's disk was wiped or damaged in or before this boot, so it may have lost durable data. */
  forgive?(host: string, incarnation: number, timeUs: number): void;
  /** Checks what is still in progress when the run ends. Called once, after the last record. */
  finish?(timeUs: number): void;
  /** The number of operations or records checked. Default: the number of records that the monitor heard. */
  judged?(): number;
  /** Explains why the monitor had nothing to check, which makes its verdict unknown. Otherwise null. */
  idle?(): string | null;
};
