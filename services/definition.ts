/**
 * The types of the definition that `application()` takes: a short form of a scenario, for unmodified programs and their
 * servers (docs/services/services.md).
 */
import type { PlainJson } from "../checkers/history.ts";
import { type FaultKind, USUAL_KINDS } from "../nemesis/kinds/registry.ts";
import type { OldVersion } from "../servers/index.ts";
import type { ServerOptions } from "../servers/kind.ts";
import { SERVER_NAMES, SERVERS, type ServerName } from "../servers/kinds.ts";
import type { RealServer } from "../servers/kit/real-server.ts";
import { engineOf } from "../servers/postgres/engine.ts";
import type { Query, QueryField, Row } from "../servers/query.ts";
import type { Invariants } from "../run/invariants/definition.ts";
import type { Check } from "../run/scenario.ts";
import type { AcceptableKind } from "./gaps.ts";
import type { OutsideCall, OutsideOptions } from "./outside/call.ts";

export const REPLICAS_MAX = 9;
/** The faults of every ready workload, and those that any deployed service meets, whether or not it keeps data. */
export const DEFAULT_FAULTS: readonly FaultKind[] = [
  ...USUAL_KINDS,
  "slow-link",
  "kill",
  "stop",
  "power-loss",
  "clock-step",
];

/** A duration with a unit, such as "500ms", "30s" or "2m". */
export type Duration = string;

/**
 * A host that runs one of Seedbed's emulators, or a private instance of a database that is installed on this machine.
 */
export type ServerHost = OutsideOptions &
  ServerOptions & {
    readonly server: ServerName;
    /** The addresses at which programs expect this server, such as "localhost:5432". Its host name always works too. */
    readonly at?: readonly string[];
  };

export type ProgramHost = {
  /** The file that you would pass to `node`, relative to the scenario. */
  readonly entry: string;
  readonly env?: { readonly [name: string]: string };
  readonly argv?: readonly string[];
  /** Modules to load before the entry file, as with `node --import`. Paths are relative to the entry file. */
  readonly preload?: readonly string[];
  /** The directory that the program sees as /app, relative to the scenario (docs/services/guests.md). */
  readonly root?: string;
  /** Hidden files, or files outside of its project, that the program may read. Paths are relative to its entry file. */
  readonly files?: readonly string[];
  /** Set to false to let the program read only its packages and `files`, instead of its whole project. */
  readonly seesProject?: boolean;
  /**
   * The program's SQLite database file, relative to /app. Setup `.sql` files and the `sql` of invariants run against it
   * (docs/servers/sqlite.md).
   */
  readonly sqlite?: string;
  /** The program is ready once it listens on this port. A worker has no port, and is ready once it has started. */
  readonly port?: number;
  /** The addresses at which other programs expect this program. Connections to them go to its first replica. */
  readonly at?: readonly string[];
  /**
   * The number of replicas of the program. Default: 1. With more than one, the hosts are named `<name>-1`, `<name>-2`,
   * …. The replicas of a program named `n` are n1, n2, ….
   */
  readonly replicas?: number;
  /** The hosts that must become ready before this program first starts. Default: all servers. */
  readonly after?: readonly string[];
  /** Set to false if the program may exit by itself without failing the run. It is restarted either way. */
  readonly mustRun?: boolean;
};

/**
 * A request that clients send. Its path, headers and body may contain placeholders: `$id` is a word and `$n` a number,
 * both unique to the operation, and `$key` is 1, 2 or 3.
 */
export type Request = {
  /** The program that receives the request. Default: the first program with a port. */
  readonly to?: string;
  readonly headers?: { readonly [name: string]: string };
  /** The request body. A string is sent as text, anything else as JSON. */
  readonly body?: PlainJson;
  /** Whether clients retry the request. Default: true for GET, PUT and DELETE, and with an Idempotency-Key header. */
  readonly retry?: boolean;
  /** Set to true to check that all successful responses to repeated attempts of the request have the same body. */
  readonly idempotent?: boolean;
  /** With your own `client`: the name of the operation, if several requests share it. Default: the request's name. */
  readonly f?: string;
  /** With your own `client`: the argument of the operation. Default: the operation's unique `$id` word. */
  readonly value?: PlainJson;
};

export type FinalState = {
  /** The result of the invariant's `sql` or `mongodb`. */
  readonly rows: readonly Row[];
  /** The reply to the invariant's `redis` command. */
  readonly reply: PlainJson;
  /** If the invariant has `calls`: the matching calls to outside services, in the order in which they were executed. */
  readonly calls?: readonly OutsideCall[];
  /** The requests that succeeded before the invariant's query ran, each with its `$id` or `value`. */
  readonly acknowledged: readonly { readonly f: string; readonly value: PlainJson }[];
};

/**
 * A condition on the data after the faults have ended. It needs at least one of the fields `sql`, `mongodb`, `redis`
 * and `calls`. If it has the field `always` instead, it is a condition on the programs' states throughout the run.
 */
export type Invariant = Query & {
  readonly name: string;
  /** A condition on the states that the programs expose, checked after every event (docs/guide/invariants.md). */
  readonly always?: Invariants[string];
  /** Selects calls to outside services, such as "POST api.stripe.com/v1/charges". A star stands for any text. */
  readonly calls?: string;
  /** The name of the server to query. Default: the first server of the kind that the query needs. */
  readonly on?: string;
  /** Returns false or fails an assertion of `node:assert` if the invariant is violated. */
  readonly holds?: (state: FinalState) => boolean | undefined;
};

/**
 * An `.sql` file, a script, or a script with arguments, such as the command line of a migration tool. Its `env` adds to
 * that of the first program.
 */
export type SetupStep = string | Pick<ProgramHost, "entry" | "argv" | "env" | "preload">;

/** Turns an application's scenario into an upgrade test (docs/services/upgrades.md). */
export type ApplicationUpgrade = {
  /** The old version that each program starts with, keyed by the name of its host. */
  readonly from: { readonly [host: string]: OldVersion };
  /** Setup steps of the new version. They run once, in order, before the first upgraded program starts. */
  readonly migrations?: readonly SetupStep[];
  /** Whether an upgraded program may return to the old version. Migrations are not undone. Default: false. */
  readonly allowsRollbacks?: boolean;
};

/** A scheduled job, either a timer or a cron task, that episodes test for races (docs/services/jobs.md). */
export type Job = {
  /** The job's name as `seedbed try` lists it, such as "cron 0 8 * * *". */
  readonly name: string;
  /** The program that schedules the job. Default: the first program with a port. */
  readonly on?: string;
  /**
   * The flow that creates work for the job, which runs after `after` of its steps. Default: all steps of the first
   * flow.
   */
  readonly flow?: string;
  readonly after?: number;
  /**
   * When the job's work is due: a duration from now, or a time in ISO 8601. Clocks move there while the job runs.
   * Default: immediately.
   */
  readonly clock?: string;
  /** The reason why the job cannot be tested. If it is set, episodes skip the job. */
  readonly gap?: string;
  /** True if leaving the job untested does not prevent a pass, because it does no recurring work on shared data. */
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
  /**
   * The requests that clients send, keyed by method and path, such as "POST /orders". With your own `client`, the key
   * is the name of the operation.
   */
  readonly requests?: { readonly [request: string]: Request };
  /**
   * A file of flows: requests that refer to earlier responses, such as those behind a login (docs/services/flows.md).
   */
  readonly flows?: string;
  /** A second file of flows. `seedbed try` writes its generated flows there, so that it need not change your file. */
  readonly generatedFlows?: string;
  /**
   * Adds runs that check races, crashes and errors of each write systematically, without invariants
   * (docs/services/episodes.md). Default: true if there are flows, or HTTP requests that write.
   */
  readonly episodes?: boolean;
  /**
   * With `episodes`: also varies the flows to reach other states, and tests races in those (docs/services/episodes.md).
   * Default: true.
   */
  readonly searchesStates?: boolean;
  readonly jobs?: readonly Job[];
  /**
   * With `episodes`: starts a second replica of a program that has only one, and warns of the races that then appear.
   * Default: true if the programs keep their data on servers, such as Postgres, which both replicas can share.
   */
  readonly spareReplica?: boolean;
  /** With `episodes`: the tables, and the columns such as "posts.views", that are not compared. */
  readonly ignore?: readonly string[];
  /**
   * With `episodes`: the tables and columns in which a difference fails a check, even if it would be only a warning.
   */
  readonly compare?: readonly string[];
  /**
   * The findings of episodes that should not fail a run, by the entries that their reports print. Also lists routes
   * that may stay untested, such as "untested: POST /login".
   */
  readonly accept?: readonly string[];
  /** A file that exports `invoke(operation)`. Default: an HTTP client. */
  readonly client?: string;
  /** The number of requests in a run. Default: 60. */
  readonly operations?: number;
  readonly invariants?: readonly Invariant[];
  /** Checks of the clients' history, as in a full scenario. */
  readonly checks?: readonly Check[];
  /**
   * If true, also checks that the programs become idle after the faults, like the check `comesToRest()` of a scenario.
   * Default: true if the application has neither a server host nor a SQLite database.
   */
  readonly comesToRest?: boolean;
  /** Set to false to turn off the check for lost updates, which is on if a server has `engine: "seedbed"`. */
  readonly findsLostUpdates?: boolean;
  /** The fault kinds to inject. Default: those of ready workloads, "slow-link", "kill", "stop" and "power-loss". */
  readonly faults?: readonly FaultKind[];
  /** The application's timeouts and expiry times, which some faults should outlast. Default: "30s". */
  readonly timeouts?: readonly Duration[];
  /**
   * If true, some crashes and stops last longer than the durations in `timeouts`. If false, they last a few seconds at
   * most. Default: true.
   */
  readonly longOutages?: boolean;
  /**
   * If true, every third run of a campaign aims faults at the messages and disk syncs at which earlier runs injected
   * the fewest. Default: true.
   */
  readonly aimsFaults?: boolean;
  /**
   * Controls how many writes (requests other than GET, HEAD or OPTIONS) must succeed. By default, a campaign's verdict
   * is unknown if no write succeeded in any run. With true, it is also unknown if most runs had no successful write.
   * With false, a campaign can pass without one.
   */
  readonly mustWrite?: boolean;
  /**
   * With `mustWrite`: the routes that were left out of `requests`, each with the response that it got. The message of
   * an unknown verdict lists them.
   */
  readonly skipped?: { readonly [request: string]: string };
  /**
   * Routes to list in the route report, in addition to those of the flows and requests. `gap` says why no flow sends a
   * route. A name such as "ALL /api/*" denotes a catch-all handler whose individual routes are unknown.
   */
  readonly routes?: { readonly [route: string]: { readonly gap?: string } };
  /**
   * If true, an untested write route makes a campaign's verdict unknown, unless `accept` has an entry for it, such as
   * "untested: POST /login".
   */
  readonly mustCover?: boolean;
  /**
   * If true, a campaign passes only if it tested at least one write or job, and left nothing untested that could hide a
   * race (docs/services/account.md). Default: true with episodes, unless there are `checks` or `mustCover`.
   */
  readonly needsEvidence?: boolean;
  /** The kinds of gaps (untested parts of the application) that should not prevent a pass. */
  readonly acceptGaps?: readonly AcceptableKind[];
  /** How long the application needs to start; faults begin after that. Default: "3s". */
  readonly startup?: Duration;
  /**
   * How long the application may keep working after the last request, before the invariants are checked. Default: "5s".
   */
  readonly settle?: Duration;
};

/** Throws a TypeError about a field of the definition. `next` says what to do. */
export type Complain = (path: string, what: string, next?: string) => never;

export function isServer(host: ServerHost | ProgramHost): host is ServerHost {
  return "server" in host;
}

export function isOutside(host: ServerHost | ProgramHost): boolean {
  return isServer(host) && host.server === "http";
}

/**
 * Returns the host and file of the SQLite database that SQL statements run against. That is the program that `on` names
 * or, if there is no SQL server, the first program with SQLite. Undefined if neither exists.
 */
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

/** True if the programs keep their data on servers, so that a second replica would share it. */
export function hasSharedData(hosts: Application["hosts"]): boolean {
  const all = Object.values(hosts);
  return (
    all.some((host) => "server" in host && !["http", "smtp"].includes(host.server)) &&
    !all.some((host) => "sqlite" in host)
  );
}

/** Whether the host runs Seedbed's own SQL engine. */
export function hasOwnEngine(host: ServerHost | ProgramHost): boolean {
  return isServer(host) && host.server === "postgres" && engineOf(host) === "seedbed";
}

/**
 * Returns the server that executes this query field of an invariant: the one that `preferred` names, or else the first
 * that supports the field.
 */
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

/**
 * Returns the adapter for the installed database that a host runs, or undefined if it runs a program or an emulator.
 */
export function realServerOf(host: ServerHost | ProgramHost): RealServer | undefined {
  return isServer(host) ? SERVERS[host.server].real?.(host) : undefined;
}

export function isReal(host: ServerHost | ProgramHost): boolean {
  return realServerOf(host) !== undefined;
}

/** Parses a request name such as "POST /orders" into its method and path. Returns null if it has another form. */
export function routeOf(name: string): { readonly method: string; readonly path: string } | null {
  const [, method, path] = /^([A-Z]+) (\/[!-~]*)$/.exec(name) ?? [];
  return method === undefined ? null : { method, path: path! };
}

/**
 * True if requests with this HTTP method may change data. The pseudo-method "SQL" marks a setup step, and is no write.
 */
export function isWrite(method: string): boolean {
  return !["GET", "HEAD", "OPTIONS", "SQL"].includes(method);
}

/**
 * True if the host runs an installed database server (`isReal`), or would on a machine that has Postgres installed.
 * Unlike `isReal`, the result is the same on every machine.
 */
export function mayBeReal(host: ServerHost): boolean {
  return (host.server === "postgres" && host.engine === undefined) || isReal(host);
}
