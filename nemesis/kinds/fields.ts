/**
 * Defines the fields that many fault kinds share. Each group of fields has a type and, next to it, the schema that
 * validates it in plans.
 *
 * Times are integer microseconds of true time since the start of the run. Rates are in parts per million.
 */
import { z } from "zod";

/**
 * Maps each field of a type to its zod schema. The compiler rejects a schema that is missing, has the wrong type, or is
 * optional for a required field. The types of a plan and its schemas therefore cannot diverge.
 */
export type SchemasOf<Fields> = {
  readonly [Name in keyof Fields]-?: Record<never, never> extends Pick<Fields, Name>
    ? z.ZodExactOptional<z.ZodType<Required<Fields>[Name]>>
    : z.ZodType<Fields[Name]> & { readonly type: Exclude<z.ZodType["type"], "optional"> };
};

const timeUs = z.int().min(0);
const name = z.string().min(1);
export const count: z.ZodInt = z.int().min(1);
export const rate: z.ZodInt = z.int().min(1).max(1_000_000);
export const names: z.ZodArray<z.ZodString> = z.array(name).min(1);
const link = z.string().regex(/^[^>]+>[^>]+$/, 'is not a link: write it as "n1>n2"');
export const links: z.ZodArray<z.ZodString> = z.array(link).min(1);

/** A host name, or a target that is resolved at injection, such as "leader", "one" or "minority". */
export type HostEntry = string;

/** A directed link, such as "n1>n2" for messages from n1 to n2. Each side is a host name or a target. */
export type LinkEntry = string;

/** A trigger: injects the fault at the `count`-th occurrence of the named point. */
export type When = {
  readonly on: "disk" | "message" | "mark" | "state" | "observation" | "command" | "code" | "clients";
  /**
   * The name of the point to wait for: a disk operation ("sync"), a message type ("vote"), a mark, a state, a kind of
   * observation, a command, a place in the code, or for the clients "write" or "final-reads".
   */
  readonly name: string;
  /** The hosts on which occurrences of the trigger's point count. Default: all nodes. */
  readonly target?: HostEntry;
  /** The occurrence of the point that fires the trigger, counted from 1. */
  readonly count: number;
  /** Occurrences of the point before this time do not count towards the trigger. */
  readonly afterUs?: number;
  /** Occurrences of the point at or after this time do not count towards the trigger. */
  readonly beforeUs?: number;
  /**
   * If set, the fault is injected this long after the trigger fires, in a separate event. By default, the fault
   * interrupts the event that fired the trigger.
   */
  readonly delayUs?: number;
};

const when = z.strictObject({
  on: z.enum(["disk", "message", "mark", "state", "observation", "command", "code", "clients"]),
  name,
  target: name.exactOptional(),
  count,
  afterUs: timeUs.exactOptional(),
  beforeUs: timeUs.exactOptional(),
  delayUs: timeUs.exactOptional(),
});

/**
 * Where and when a fault was injected. If a plan contains this record, the fault is injected at the same place again.
 */
export type StrikePoint = {
  readonly timeUs: number;
  /** The hosts to which the fault's `hosts` and `groups` resolved. */
  readonly hosts: readonly string[];
  /** The node order of a ring or bridge partition. */
  readonly order?: readonly string[];
  /** The links between hosts to which the fault's `links` resolved. */
  readonly links?: readonly LinkEntry[];
  /** The point that fired the trigger. `ordinal` counts its occurrences in that incarnation. */
  readonly at?: { readonly host: string; readonly incarnation: number; readonly ordinal: number };
};

const struck = z.strictObject({
  timeUs,
  hosts: z.array(name),
  order: names.exactOptional(),
  links: links.exactOptional(),
  at: z.strictObject({ host: name, incarnation: count, ordinal: count }).exactOptional(),
});

/** The fields of every fault. */
export type CommonFields = {
  /** The time at which the fault starts. A fault has either `atUs` or the trigger `when`, but not both. */
  readonly atUs?: number;
  readonly when?: When;
  readonly forUs: number;
  readonly struck?: StrikePoint;
  /** Schedules the fault as usual but makes it do nothing, so that a comparison of runs isolates its effect. */
  readonly isDummy?: boolean;
  /**
   * A label for the pattern that generated the fault, such as one component of a storm. Failure reports list these
   * labels, and shrinking first tries to remove all faults with the same label.
   */
  readonly layer?: string;
  /**
   * Marks the entry as the record of a script's fault, and gives the number of that fault in the script. The script
   * injects the fault itself, and ignores all fields of this entry except `isDummy`.
   */
  readonly step?: number;
};

export const shared: SchemasOf<CommonFields> = {
  atUs: timeUs.exactOptional(),
  when: when.exactOptional(),
  forUs: count,
  struck: struck.exactOptional(),
  isDummy: z.boolean().exactOptional(),
  layer: name.exactOptional(),
  step: count.exactOptional(),
};

export type OnHosts = { readonly hosts?: readonly HostEntry[]; readonly groups?: readonly string[] };

export const onHosts: SchemasOf<CommonFields & OnHosts> = {
  ...shared,
  hosts: names.exactOptional(),
  groups: names.exactOptional(),
};

/**
 * Selects the links of a network fault. These are the given `links`, or else the links from ("out") or to ("in") the
 * given hosts (default: both directions), or else all links.
 */
export type OnLinks = OnHosts & {
  readonly links?: readonly LinkEntry[];
  readonly direction?: "out" | "in" | "both";
};

export const onLinks: SchemasOf<CommonFields & OnLinks> = {
  ...onHosts,
  links: links.exactOptional(),
  direction: z.enum(["out", "in", "both"]).exactOptional(),
};

/** Restricts a disk fault to the files and directories whose path begins with `pathPrefix`. */
export type OnPaths = { readonly pathPrefix?: string };

export const onPaths: SchemasOf<CommonFields & OnHosts & OnPaths> = {
  ...onHosts,
  pathPrefix: z.string().startsWith("/").exactOptional(),
};

/**
 * The rate at which a fault affects messages, and how bursty it is. A correlation of 0 makes messages independent.
 * Jepsen configures netem with 750,000.
 */
export type Rate = { readonly perMillion: number; readonly correlationPerMillion?: number };

export const rates: SchemasOf<Rate> = {
  perMillion: rate,
  correlationPerMillion: z.int().min(0).max(999_999).exactOptional(),
};
