/**
 * Fields that faults of many kinds share: the type of each group, and next to it the schema that a plan is held to.
 *
 * All times are integers in microseconds of true time, counted from the start of the run; rates are parts per million.
 */
import { z } from "zod";

/**
 * A schema for each field of a type. The compiler refuses one of another type, one that is missing, and one that is
 * optional where the field is not: so the types of a plan and the schemas that check it cannot differ.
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

/** "n1>n2": the direction from n1 to n2. Each side may be a target. */
export type LinkEntry = string;

/** A trigger: injects the fault at the `count`-th occurrence of the named point. */
export type When = {
  readonly on: "disk" | "message" | "mark" | "state" | "observation" | "command" | "code";
  /** A disk operation ("sync"), a message type ("vote"), a mark, a state, a kind of observation, a command or code. */
  readonly name: string;
  /** Counts only points on these hosts. Default: all nodes. */
  readonly target?: HostEntry;
  /** 1 is the first. */
  readonly count: number;
  /** Points before this time do not count. */
  readonly afterUs?: number;
  /** Points from this time on do not count. */
  readonly beforeUs?: number;
  /** Injects the fault this long after the point, in an event of its own. By default it interrupts the point's event. */
  readonly delayUs?: number;
};

const when = z.strictObject({
  on: z.enum(["disk", "message", "mark", "state", "observation", "command", "code"]),
  name,
  target: name.exactOptional(),
  count,
  afterUs: timeUs.exactOptional(),
  beforeUs: timeUs.exactOptional(),
  delayUs: timeUs.exactOptional(),
});

/** Where and when a fault was injected. A plan that contains this injects the fault at the same place again. */
export type StrikePoint = {
  readonly timeUs: number;
  /** The hosts that `hosts`, `groups` or both sides of `links` resolved to. */
  readonly hosts: readonly string[];
  /** The node order of a ring or bridge partition. */
  readonly order?: readonly string[];
  /** The links that `links` resolved to. */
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
  /** Exactly one of atUs and when. */
  readonly atUs?: number;
  readonly when?: When;
  readonly forUs: number;
  readonly struck?: StrikePoint;
  /** Schedules the fault as usual but makes it do nothing, so that a comparison of runs isolates its effect. */
  readonly isDummy?: boolean;
  /** The part of a storm that it belongs to. A failure names the layers, and shrinking first removes whole ones. */
  readonly layer?: string;
  /** Records the fault with this number in a script. The script injects it whatever the plan says, except `isDummy`. */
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

/** On these links; or on those that leave ("out") or reach ("in") the hosts, default both; or on all links. */
export type OnLinks = OnHosts & {
  readonly links?: readonly LinkEntry[];
  readonly direction?: "out" | "in" | "both";
};

export const onLinks: SchemasOf<CommonFields & OnLinks> = {
  ...onHosts,
  links: links.exactOptional(),
  direction: z.enum(["out", "in", "both"]).exactOptional(),
};

/** Only files and directories whose path begins with pathPrefix. */
export type OnPaths = { readonly pathPrefix?: string };

export const onPaths: SchemasOf<CommonFields & OnHosts & OnPaths> = {
  ...onHosts,
  pathPrefix: z.string().startsWith("/").exactOptional(),
};

/** A rate, and how bursty it is: 0 is independent, 750,000 is what Jepsen gives to netem. */
export type Rate = { readonly perMillion: number; readonly correlationPerMillion?: number };

export const rates: SchemasOf<Rate> = {
  perMillion: rate,
  correlationPerMillion: z.int().min(0).max(999_999).exactOptional(),
};
