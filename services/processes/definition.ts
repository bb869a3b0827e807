/** Defines and validates the scenario of an application that runs as real processes (docs/services/processes.md). */
import { z } from "zod";
import { parseDuration } from "../../runtime/text/duration.ts";
import { demandDocument } from "../../runtime/files/json-document.ts";
import { SERVER_NAMES, SERVERS, type ServerName } from "../../servers/kinds.ts";
import type { Application, Duration } from "../definition.ts";
import { RULE_FIELDS } from "../gaps.ts";

export type Processes = Pick<
  Application,
  "name" | "title" | "ignore" | "compare" | "accept" | "routes" | "needsEvidence" | "acceptGaps"
> & {
  /**
   * Shell commands that start the application and stay in the foreground. The first one serves HTTP. Repeat it to start
   * a replica.
   */
  readonly start: readonly string[];
  /** Shell commands to run once, in order, against the empty servers. */
  readonly prepare?: readonly string[];
  /**
   * The servers to start, such as "postgres". Add the address at which the programs expect one, as in "mysql@db:3307".
   */
  readonly servers: readonly string[];
  /** Environment variables for the commands. A value may use the variables that Seedbed sets, as in "$DATABASE_URL". */
  readonly env?: { readonly [name: string]: string };
  /** The port on which the first `start` command listens, if it ignores the variable `PORT`. */
  readonly port?: number;
  /** The folder in which the commands run, relative to the scenario. Default: the scenario's. */
  readonly root?: string;
  /** Files and folders outside of the project that the commands need. */
  readonly files?: readonly string[];
  /** Files of flows (docs/services/flows.md). */
  readonly flows: readonly string[];
  /**
   * The time budget for each group of episodes of one write. Episodes that do not fit are reported as not covered.
   * Default: "15s".
   */
  readonly budget?: Duration;
  /** How long the application may take to listen. Default: "1m". */
  readonly startup?: Duration;
  /** How long the application may keep working after it has sent a response. Default: "1s". */
  readonly settle?: Duration;
  /** How long the application may take to finish or undo its work after a crash or an outage. Default: "30s". */
  readonly recovery?: Duration;
};

/** The options needed to start the application as real processes. Paths are absolute. */
export type Launch = Pick<Processes, "start" | "prepare" | "servers" | "env" | "port" | "files" | "startup"> & {
  readonly root: string;
};

export type ServerPlace = { readonly kind: ServerName; readonly host: string; readonly port: number };

export const KINDS: readonly ServerName[] = SERVER_NAMES.filter((kind) => SERVERS[kind].standalone !== undefined);
export const SERVER_FORM: string = `expected one of ${KINDS.flatMap((kind) => [kind, SERVERS[kind].standalone!.alias ?? []].flat()).join(", ")}, with an optional address as in postgres@db:5433`;

const PORT_MAX = 65_535;
const PROGRAMS_MAX = 16;
const text = z
  .string()
  .refine((each) => each.trim() !== "" && !each.includes("\0"), "expected a text that is not empty");
const texts = z.array(text);
const duration = z.string().refine((each) => (parseDuration(each) ?? 0) > 0, 'expected a duration such as "30s"');
const launch = {
  start: texts.min(1).max(PROGRAMS_MAX),
  prepare: texts.optional(),
  servers: z.array(z.string().refine((each) => placeOf(each) !== null, SERVER_FORM)).min(1),
  env: z
    .record(
      text,
      z.string().refine((each) => !each.includes("\0"), "expected no NUL character"),
    )
    .optional(),
  port: z.int().min(1).max(PORT_MAX).optional(),
  root: text.optional(),
  files: texts.optional(),
  startup: duration.optional(),
};
const schema = z.strictObject({
  name: text,
  title: text.optional(),
  ...launch,
  flows: texts.min(1),
  ...RULE_FIELDS,
  routes: z.record(z.string(), z.strictObject({ gap: z.string().optional() })).optional(),
  ...{ ignore: texts.optional(), compare: texts.optional(), accept: texts.optional() },
  ...{ budget: duration.optional(), settle: duration.optional(), recovery: duration.optional() },
});

/**
 * Validates the definition passed to `processes()`. Throws a UsageError that names the first unknown or invalid field.
 */
export function requireProcesses(definition: Processes): void {
  demandDocument(schema, definition, "processes()", "See docs/services/processes.md.");
}

export function requireLaunch(given: Launch): void {
  demandDocument(z.object(launch), given, "the flags", "");
}

/** Parses an entry of `servers`, such as "mysql@db:3307". Returns null if it is not valid. */
export function placeOf(entry: string): ServerPlace | null {
  const [, name, host = "localhost", port] = /^(\w+)(?:@([\w.-]+)(?::([1-9]\d*))?)?$/.exec(entry) ?? [];
  const kind = KINDS.find((each) => each === name || (name !== undefined && name === SERVERS[each].standalone!.alias));
  return kind === undefined || Number(port) > PORT_MAX
    ? null
    : { kind, host, port: Number(port ?? SERVERS[kind].port) };
}

export function kindsOf({ servers }: Pick<Launch, "servers">): ServerName[] {
  return [...new Set(servers.map((each) => placeOf(each)!.kind))];
}

export function microseconds(duration: Duration): number {
  return Math.round(parseDuration(duration)! * 1000); // the duration was validated with the definition
}
