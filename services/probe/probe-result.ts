/**
 * The types in which `seedbed try` and its probe process exchange what is learned about an application before any fault
 * is injected.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { PostgresEngine } from "../../servers/index.ts";
import type { Application, ProgramHost, SetupStep } from "../definition.ts";
import type { OutsideOptions } from "../outside/call.ts";
import type { Source } from "../outside/responder.ts";
import type { Flow, Step } from "../flows/flow.ts";

export type { Application, ProgramHost, Request, SetupStep } from "../definition.ts";
export type { PostgresEngine };
export {
  DEFAULT_FAULTS,
  hasSharedData,
  isWrite,
  REPLICAS_MAX,
  serverFor,
  sqliteHostOf,
  withFile,
  withOutsideFiles,
} from "../definition.ts";

/** What a GET returns after several writes to the same path: only the last written value, or all of them. */
export type WriteVisibility = "last" | "all";

/** The result of one request. */
export type RequestResult = {
  /** The route's method and path pattern, such as "PUT /articles/:slug". */
  readonly route: string;
  readonly method: string;
  readonly path: string;
  /** The HTTP status, or null if there was no response. */
  readonly status: number | null;
  /** The start of the response body, or the network error. */
  readonly text: string;
  /** Set if the service closed the connection instead of responding. */
  readonly isClosed?: true;
  /** Set if the request needed something that Seedbed cannot simulate. `text` then gives the reason. */
  readonly isRefused?: true;
  /** The lines that the hosts printed during the request, if it failed. */
  readonly log?: readonly string[];
};

/** A route that the service has, with the request that worked best. */
export type KnownRoute = RequestResult & {
  readonly headers?: { readonly [name: string]: string };
  readonly body?: PlainJson;
  /** True if a failure of this request may be due to a guessed parameter or body, or to a missing login. */
  readonly isGuessed: boolean;
  /** True if no framework or document declares the route, and only the source code or a wildcard suggests it. */
  readonly isUndeclared?: boolean;
  /** The branches among which the handler chooses by a value in the request, such as "action=refund". */
  readonly actions?: readonly string[];
  readonly isAccepted: boolean;
  /** True if the request succeeds on its own: without a login, and without values from earlier responses. */
  readonly isAlone: boolean;
  readonly keeps: WriteVisibility | null;
  /**
   * True if repeating the request with the same idempotency key gets the same response, and a different key gets a
   * different response.
   */
  readonly isIdempotent: boolean;
};

export type PortProtocol =
  | {
      readonly speaks: "http";
      readonly requests: readonly KnownRoute[];
      /** The requests that crashed a program, at most one for each route. */
      readonly crashes: readonly KnownRoute[];
      /** The steps of the discovered flow, before a replay has checked them. */
      readonly steps: readonly Step[];
      /**
       * The handlers that hide their routes, and the routes that were not tried, each with the reason why it is
       * untested.
       */
      readonly gaps: { readonly [route: string]: string };
    }
  | { readonly speaks: "websocket" }
  | { readonly speaks: "tcp" };

/**
 * A step that was dropped from a flow because it did not get its expected status. `isSent` is false if it could not be
 * sent, as when one of its references had no value.
 */
export type DroppedStep = RequestResult & {
  readonly isWrite: boolean;
  readonly isSent: boolean;
  readonly isCrash: boolean;
};

/**
 * The result of replaying a flow after a fresh boot. `flow` has the steps that succeeded, each with its route and
 * status.
 */
export type ReplayedFlow = {
  readonly flow: Flow;
  readonly dropped: readonly DroppedStep[];
  readonly isDiscovered?: true;
};

export type Retention = {
  readonly path: string;
  /**
   * The bytes that each GET of the path leaves in memory. 0 if memory does not grow, and null if it could not be
   * measured.
   */
  readonly bytes: number | null;
  /** The first line of the error that crashed the service during the measurement, or null. */
  readonly crash: string | null;
};

/** The input of the probe, which boots an application without faults to learn about it. File names are absolute. */
export type ProbeRequest = {
  readonly programs: { readonly [name: string]: ProgramHost };
  readonly setup: readonly SetupStep[];
  /** The address at which to provide Postgres even if no program connects to it. */
  readonly postgresAt?: string;
  /** The address at which to provide MySQL even if no program connects to it. */
  readonly mysqlAt?: string;
  /** The file of a client program that the user supplied, or null. With a client, no requests are discovered. */
  readonly client: string | null;
  readonly engine: PostgresEngine;
  /** The files with recorded or described responses of outside services. */
  readonly outside?: Omit<OutsideOptions, "handler" | "guesses">;
  /** The project's existing flows. If undefined, no flow is replayed at all. */
  readonly flows?: readonly Flow[];
  /**
   * If true and a table is missing, no flow is replayed, because the application will be probed again with its
   * migrations.
   */
  readonly mayMigrate?: boolean;
  /**
   * Flows imported from other files, which are replayed after `flows`. The replay may correct their paths and
   * references.
   */
  readonly drafts?: readonly Flow[];
  /** The application's own OpenAPI documents. */
  readonly documents?: readonly unknown[];
  /** The paths of seed files, which are searched for accounts and other data. */
  readonly seeds?: readonly string[];
};

/** A server that a program connects to and that Seedbed cannot provide. */
export type MissingServer = { readonly address: string; readonly protocol: string | null };

/** The probe's result if the chosen Postgres engine cannot serve the application. `refusal` is the reason. */
export type EngineRefusal = { readonly refusal: string };

/**
 * The names of the SQL tables that the programs created, and of those that a statement needed but that did not exist.
 */
export type Tables = {
  readonly created: readonly string[];
  readonly missing: readonly string[];
  /** The last error that the database reported, or null. */
  readonly error: string | null;
};

export type ProbeResult = {
  /** The servers that the programs need, and the programs with their ports. */
  readonly hosts: Application["hosts"];
  /**
   * For each program, the protocol and routes of its port. Absent for a worker without a port, or if no requests were
   * sent.
   */
  readonly spoken: { readonly [program: string]: PortProtocol };
  /**
   * The replayed flows: those of the `ProbeRequest` in order, then the discovered flows. Empty if no program speaks
   * HTTP.
   */
  readonly replayed: readonly ReplayedFlow[];
  readonly jobs?: Application["jobs"];
  /**
   * The ports, routes, consumers and timers that no flow reaches, by their names in the route report, each with the
   * reason.
   */
  readonly unreached?: { readonly [name: string]: string };
  readonly missing: readonly MissingServer[];
  /** The addresses at which a program connected to its own HTTP port without sending HTTP. */
  readonly misdirected?: readonly string[];
  /** The routes of outside services that were called, each with the source of its response. */
  readonly outside?: { readonly [call: string]: Source };
  readonly tables: Tables;
  /** The number of setup steps that succeeded. */
  readonly stepsDone: number;
  /** The application's notable timeouts: Redis expiry times first, then the durations of timers. */
  readonly timeoutsMs: readonly number[];
  /** The virtual time from boot until the last program was ready. */
  readonly startupMs: number;
  /** The memory that each successful standalone GET leaves behind. Null if memory was not measured. */
  readonly retention: readonly Retention[] | null;
  /**
   * Why the application cannot be tested: a program exited during startup, the setup did not finish, or no program did
   * anything. Null otherwise.
   */
  readonly trouble: string | null;
  /** The first error and the last lines that the programs printed at startup, without duplicates. */
  readonly printed: readonly string[];
  /** The operations that the user's client lists in its export `operations`. Null without a client or that export. */
  readonly operations: readonly unknown[] | null;
};
