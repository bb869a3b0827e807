/**
 * The short form of a scenario, for an application of unmodified programs and their servers
 * (docs/services/services.md).
 */
import type { PlainJson } from "../checkers/history.ts";
import type { FaultKind } from "../nemesis/index.ts";
import type { OldVersion } from "../servers/index.ts";
import type { ServerOptions } from "../servers/kind.ts";
import { SERVER_NAMES, SERVERS, type ServerName } from "../servers/kinds.ts";
import type { RealServer } from "../servers/kit/real-server.ts";
import type { Query, QueryField, Row } from "../servers/query.ts";
import type { Check } from "../run/scenario.ts";
import type { AcceptableKind } from "./gaps.ts";
import type { OutsideCall, OutsideOptions } from "./outside/call.ts";

export const REPLICAS_MAX = 9;
export const DEFAULT_FAULTS: readonly FaultKind[] = [
  ...(["partition", "loss", "delay", "hold", "slow-link", "reorder"] as const),
  ...(["kill", "stop", "power-loss", "pause", "clock-step"] as const),
];

/** Such as "500ms", "30s" or "2m". */
export type Duration = string;

/** One of Seedbed's emulators, or a private server of a database that is installed on this machine. */
export type ServerHost = OutsideOptions &
  ServerOptions & {
    readonly server: ServerName;
    /** The addresses at which programs look for it, such as "localhost:5432". Its host name always works. */
    readonly at?: readonly string[];
  };

export type ProgramHost = {
  /** The file that you would pass to `node`, relative to the scenario. */
  readonly entry: string;
  readonly env?: { readonly [name: string]: string };
  readonly argv?: readonly string[];
  /** Modules to load before the entry file, as with `node --import`. Paths are relative to the entry file. */
  readonly preload?: readonly string[];
  /** The directory that it sees as /app, relative to the scenario (docs/services/guests.md). */
  readonly root?: string;
  /** Hidden files, or files outside of its project, that it may read. Relative to its entry file. */
  readonly files?: readonly string[];
  /** Set to false if it may read only its packages and `files`. */
  readonly seesProject?: boolean;
  /** Its SQLite database, relative to /app, for `.sql` files and the `sql` of invariants (docs/servers/sqlite.md). */
  readonly sqlite?: string;
  /** It is ready once it listens on this port. A worker has none, and is ready once it has started. */
  readonly port?: number;
  /** The addresses at which other programs look for it. They lead to its first replica. */
  readonly at?: readonly string[];
  /** With more than one, the hosts are named `<name>-1`, `<name>-2`, …. Those of `n` are n1, n2, …. */
  readonly replicas?: number;
  /** The hosts that must have been ready before it first starts. Default: all servers. */
  readonly after?: readonly string[];
  /** Set to false if it may exit by itself. It is restarted either way. */
  readonly mustRun?: boolean;
};

/** In the path, headers and body, `$id` is a word and `$n` a number unique to the operation; `$key` is 1, 2 or 3. */
export type Request = {
  /** The program that receives it. Default: the first one with a port. */
  readonly to?: string;
  readonly headers?: { readonly [name: string]: string };
  /** A string is sent as text, anything else as JSON. */
  readonly body?: PlainJson;
  /** Whether clients repeat it. Default: for GET, PUT and DELETE, and with an Idempotency-Key header. */
  readonly retry?: boolean;
  /** Checks that all successful responses to its repetitions have the same body. */
  readonly idempotent?: boolean;
  /** With your own `client`: the name of the operation, if several requests share it. Default: the request's name. */
  readonly f?: string;
  /** With your own `client`: the argument of the operation. Default: the word `$id`. */
  readonly value?: PlainJson;
};

export type FinalState = {
  /** The result of the invariant's `sql` or `mongodb`. */
  readonly rows: readonly Row[];
  /** The reply to the invariant's `redis` command. */
  readonly reply: PlainJson;
  /** With `calls` in the invariant: the outside calls that match, in the order in which they were carried out. */
  readonly calls?: readonly OutsideCall[];
  /** The requests that had succeeded, each with its `$id` or `value`. */
  readonly acknowledged: readonly { readonly f: string; readonly value: PlainJson }[];
};

/** A condition on the data after the faults have ended. It needs at least one of `sql`, `mongodb`, `redis` and `calls`. */
export type Invariant = Query & {
  readonly name: string;
  /** Selects calls to outside services, such as "POST api.stripe.com/v1/charges". A star stands for any text. */
  readonly calls?: string;
  /** The server to ask. Default: the first one of its kind. */
  readonly on?: string;
  /** Returns false or fails an assertion of `node:assert` if the invariant is violated. */
  readonly holds?: (state: FinalState) => boolean | undefined;
};

/**
 * An `.sql` file, a script, or a script with arguments, such as the command line of a migration tool. Its `env` adds to
 * that of the first program.
 */
export type SetupStep = string | Pick<ProgramHost, "entry" | "argv" | "env" | "preload">;

/** Makes an application's scenario an upgrade test (docs/services/upgrades.md). */
export type ApplicationUpgrade = {
  /** The version on which each of these programs begins, by the name of its host. */
  readonly from: { readonly [host: string]: OldVersion };
  /** Steps of the new version to run once, in order, before its first program starts. */
  readonly migrations?: readonly SetupStep[];
  /** Whether an upgraded program may return to the old version. Migrations are not undone. Default: false. */
  readonly allowsRollbacks?: boolean;
};

/** A timer or a cron task that episodes race (docs/services/jobs.md). */
export type Job = {
  /** As `try` lists it. */
  readonly name: string;
  /** Its program. Default: the first one with a port. */
  readonly on?: string;
  /** It has work after so many steps of this flow. Default: all steps of the first flow. */
  readonly flow?: string;
  readonly after?: number;
  /** When that work is due: after a duration, or at a time in ISO 8601. Default: at once. */
  readonly clock?: string;
  /** Why it is not tested. */
  readonly gap?: string;
  /** Its gap prevents no pass, because it has no recurring work on shared data. */
  readonly isHarmless?: boolean;
};

export type Application = {
  readonly name: string;
  readonly title?: string;
  readonly hosts: { readonly [name: string]: ServerHost | ProgramHost };
  /**
   * Scripts and `.sql` files to run once, in order, before any program starts. Scripts get the `env` and
   * `files` of the first program.
   */
  readonly setup?: readonly SetupStep[];
  readonly upgrade?: ApplicationUpgrade;
  /** By method and path, such as "POST /orders". With your own `client`, by the name of the operation. */
  readonly requests?: { readonly [request: string]: Request };
  /**
   * A file of flows: requests that refer to earlier responses, such as those behind a login (docs/services/flows.md).
   */
  readonly flows?: string;
  /** A second file of flows, which `try` writes so that it need not change yours. */
  readonly generatedFlows?: string;
  /**
   * Adds runs that check races, crashes and errors of each write systematically, without invariants
   * (docs/services/episodes.md).
   */
  readonly episodes?: boolean;
  /** With `episodes`: also races from states that variations of the flows reach (docs/services/states.md). */
  readonly searchesStates?: boolean;
  readonly jobs?: readonly Job[];
  /** With `episodes`: warns of the races that a program with one replica would have with two. */
  readonly spareReplica?: boolean;
  /** With `episodes`: the tables, and the columns such as "posts.views", that are not compared. */
  readonly ignore?: readonly string[];
  /** With `episodes`: the data in which a difference fails a check even if it would only be a warning. */
  readonly compare?: readonly string[];
  /** With `episodes`: the findings that do not fail a run, as their reports name them. Also routes that may stay untested. */
  readonly accept?: readonly string[];
  /** A file that exports `invoke(operation)`. Default: an HTTP client. */
  readonly client?: string;
  /** The number of requests in a run. Default: 60. */
  readonly operations?: number;
  readonly invariants?: readonly Invariant[];
  /** Checks of the clients' history, as in a full scenario. */
  readonly checks?: readonly Check[];
  /** Adds the checks of `comesToRest` for the programs. */
  readonly comesToRest?: boolean;
  /** Set to false to turn off the check for lost updates, which a server with `engine: "seedbed"` has. */
  readonly findsLostUpdates?: boolean;
  /** The fault kinds to inject. Default: network faults, crashes, pauses and clock steps. */
  readonly faults?: readonly FaultKind[];
  /** The timeouts and expiry times that faults must outlast. Default: "30s". */
  readonly timeouts?: readonly Duration[];
  /** Adds crashes and stops that outlast `timeouts`. By default they last a few seconds at most. */
  readonly longOutages?: boolean;
  /** Makes every third run of a campaign aim faults at the messages and syncs that were hit least. */
  readonly aimsFaults?: boolean;
  /**
   * A campaign is unknown if no request other than GET, HEAD or OPTIONS succeeded in any run. With true, it is also
   * unknown if none did in most runs. With false, it can pass without one.
   */
  readonly mustWrite?: boolean;
  /** With `mustWrite`: the routes that `requests` leaves out, each with its response. The unknown verdict lists them. */
  readonly skipped?: { readonly [request: string]: string };
  /**
   * The routes that the account of routes lists, besides those of the flows and requests. `gap` says why no flow sends
   * one. A name such as "ALL /api/*" stands for a handler that hides its routes.
   */
  readonly routes?: { readonly [route: string]: { readonly gap?: string } };
  /** A campaign is unknown if a write route is untested, unless `accept` has an entry such as "untested: POST /login". */
  readonly mustCover?: boolean;
  /** A campaign passes only with a tested write or job, and no gap that could hide a race (docs/services/account.md). */
  readonly needsEvidence?: boolean;
  /** The kinds of gaps that do not prevent a pass. */
  readonly acceptGaps?: readonly AcceptableKind[];
  /** How long the application needs to start; faults begin after that. Default: "3s". */
  readonly startup?: Duration;
  /** How long the application may work without requests before the invariants are checked. Default: "5s". */
  readonly settle?: Duration;
};

/** The public type `Application`. Programs may read its `setup` as file names. */
export type ApplicationOfFiles = Omit<Application, "setup"> & { readonly setup?: readonly string[] };

/** Throws a TypeError about a field of the definition. `next` says what to do. */
export type Complain = (path: string, what: string, next?: string) => never;

export function isServer(host: ServerHost | ProgramHost): host is ServerHost {
  return "server" in host;
}

export function isOutside(host: ServerHost | ProgramHost): boolean {
  return isServer(host) && host.server === "http";
}

/** The program whose SQLite answers SQL: the one that `on` names, or the first one if there is no SQL server. */
export function sqliteHostOf(
  hosts: Application["hosts"],
  on?: string,
): readonly [name: string, file: string] | undefined {
  const all = Object.entries(hosts).flatMap(([name, host]) =>
    !isServer(host) && host.sqlite !== undefined ? [[name, host.sqlite] as const] : [],
  );
  return all.find(([name]) => name === on) ?? (serverFor("sql", hosts) === undefined ? all[0] : undefined);
}

export function fileOf(step: SetupStep): string {
  return typeof step === "string" ? step : step.entry;
}

export function withFile(step: SetupStep, change: (file: string) => string): SetupStep {
  return typeof step === "string" ? change(step) : { ...step, entry: change(step.entry) };
}

export function withOutsideFiles(host: ServerHost, change: (file: string) => string): ServerHost {
  const { recorded, openapi } = host;
  return { ...host, ...(recorded && { recorded: change(recorded) }), ...(openapi && { openapi: openapi.map(change) }) };
}

/** Whether the host runs Seedbed's own SQL engine. */
export function hasOwnEngine(host: ServerHost | ProgramHost): boolean {
  return isServer(host) && host.engine === "seedbed";
}

/** The server that answers this field of an invariant: the one that `preferred` names, or else the first one. */
export function serverFor(
  field: QueryField,
  hosts: Application["hosts"],
  preferred?: string,
): readonly [name: string, host: ServerHost] | undefined {
  const all = kindsFor(field).flatMap((kind) =>
    Object.entries(hosts).flatMap(([name, host]) =>
      isServer(host) && host.server === kind ? [[name, host] as const] : [],
    ),
  );
  return all.find(([name]) => name === preferred) ?? all[0];
}

export function kindsFor(field: QueryField): ServerName[] {
  return SERVER_NAMES.filter((kind) => SERVERS[kind].query?.field === field);
}

/** Undefined for a program or an emulator. */
export function realServerOf(host: ServerHost | ProgramHost): RealServer | undefined {
  return isServer(host) ? SERVERS[host.server].real?.(host) : undefined;
}

export function isReal(host: ServerHost | ProgramHost): boolean {
  return realServerOf(host) !== undefined;
}

/** The method and path of a request's name; null if it has another form. */
export function routeOf(name: string): { readonly method: string; readonly path: string } | null {
  const [, method, path] = /^([A-Z]+) (\/[!-~]*)$/.exec(name) ?? [];
  return method === undefined ? null : { method, path: path! };
}

/** Whether requests with this HTTP method may change data. "SQL" marks a setup step, which is no request. */
export function isWrite(method: string): boolean {
  return !["GET", "HEAD", "OPTIONS", "SQL"].includes(method);
}
