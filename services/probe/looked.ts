/** What `seedbed try` learns of an application before it injects faults: the types that pass between its processes. */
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
  isWrite,
  REPLICAS_MAX,
  serverFor,
  sqliteHostOf,
  withFile,
  withOutsideFiles,
} from "../definition.ts";

/** What a GET of the same path shows of what was written: the last of it, or all. */
export type Keeps = "last" | "all";

/** What a request has got. */
export type Answer = {
  /** Such as "PUT /articles/:slug". */
  readonly route: string;
  readonly method: string;
  readonly path: string;
  /** Null: it gave no response. */
  readonly status: number | null;
  /** The start of the response, or the network error. */
  readonly text: string;
  /** The service closed the connection instead of responding. */
  readonly isClosed?: true;
  /** Seedbed could not simulate its work, and `text` says why. */
  readonly isRefused?: true;
  /** What the hosts printed during a request that failed. */
  readonly log?: readonly string[];
};

/** A route that the service has, with the request that worked best. */
export type Known = Answer & {
  readonly headers?: { readonly [name: string]: string };
  readonly body?: PlainJson;
  /** A failure may be the fault of a guessed parameter or body, or of a missing login. */
  readonly isGuessed: boolean;
  /** Only the sources, or a wildcard, suggest the route. */
  readonly isUndeclared?: boolean;
  /** Those among which its handler chooses, such as "action=refund". */
  readonly actions?: readonly string[];
  readonly isAccepted: boolean;
  /** It is accepted without a login, and takes nothing from an earlier response. */
  readonly isAlone: boolean;
  readonly keeps: Keeps | null;
  /** A repetition with the same key gets the same response, and another key another one. */
  readonly isIdempotent: boolean;
};

export type Spoken =
  | {
      readonly speaks: "http";
      readonly requests: readonly Known[];
      /** The requests that ended a program, at most one for each route. */
      readonly crashes: readonly Known[];
      /** The discovered flow, before its replay. */
      readonly steps: readonly Step[];
      /** The handlers that hide their routes, and the routes that were not tried, each with the reason. */
      readonly gaps: { readonly [route: string]: string };
    }
  | { readonly speaks: "websocket" }
  | { readonly speaks: "tcp" };

/** A step that did not get its status. It is not sent if one of its references has no value. */
export type Dropped = Answer & { readonly isWrite: boolean; readonly isSent: boolean; readonly isCrash: boolean };

/** `flow` has the steps that work in a new boot, each with its route and status. */
export type Replayed = { readonly flow: Flow; readonly dropped: readonly Dropped[]; readonly isDiscovered?: true };

export type Retention = {
  readonly path: string;
  /** What each GET of the path leaves in memory; 0 when that does not grow, null when it could not be measured. */
  readonly bytes: number | null;
  /** The first line of an error that ended the service meanwhile. */
  readonly crash: string | null;
};

/** File names are absolute. */
export type LookRequest = {
  readonly programs: { readonly [name: string]: ProgramHost };
  readonly setup: readonly SetupStep[];
  /** The address of a Postgres to provide even if no program connects to it. */
  readonly postgresAt?: string;
  /** The same for MySQL. */
  readonly mysqlAt?: string;
  /** A program that uses the service, where there is one: then nothing is guessed. */
  readonly client: string | null;
  readonly engine: PostgresEngine;
  /** The files from which outside services answer. */
  readonly outside?: Omit<OutsideOptions, "handler" | "guesses">;
  /** The flows that the project has. Without this field, no flow is replayed. */
  readonly flows?: readonly Flow[];
  /** If a table is missing, the application will be probed again with its migrations. So no flow is replayed then. */
  readonly mayMigrate?: boolean;
  /** Flows from other files, which are replayed after `flows`. Their paths and references may be corrected. */
  readonly drafts?: readonly Flow[];
  /** Its OpenAPI documents. */
  readonly documents?: readonly unknown[];
  /** The files that may define accounts in its seeds. */
  readonly seeds?: readonly string[];
};

/** A server that a program connects to and that Seedbed cannot provide. */
export type Missing = { readonly address: string; readonly protocol: string | null };

/** Why the engine of Postgres could not serve the application. */
export type Refused = { readonly refusal: string };

/** The names of the tables that were created in Postgres or MySQL, and of those that a statement missed. */
export type Tables = {
  readonly created: readonly string[];
  readonly missing: readonly string[];
  /** The last error that the server reported. */
  readonly error: string | null;
};

export type Looked = {
  /** The servers that the programs need, and the programs with their ports. */
  readonly hosts: Application["hosts"];
  /** What the port of each program speaks; absent for a worker, or where nothing was asked. */
  readonly spoken: { readonly [program: string]: Spoken };
  /** The flows of the request, in order, and then the discovered ones. Empty if no program speaks HTTP. */
  readonly replayed: readonly Replayed[];
  readonly jobs?: Application["jobs"];
  /** The ports, routes, consumers and timers that no flow reaches, by their names in the account, each with the reason. */
  readonly unreached?: { readonly [name: string]: string };
  readonly missing: readonly Missing[];
  /** The programs' own HTTP ports to which they have connected without sending HTTP. */
  readonly misdirected?: readonly string[];
  /** The calls to outside services, each with the source of its response. */
  readonly outside?: { readonly [call: string]: Source };
  readonly tables: Tables;
  /** How many steps of the setup have succeeded. */
  readonly stepsDone: number;
  /** Expiry times first, then the durations of timers. */
  readonly timeoutsMs: readonly number[];
  /** When the last program was ready. */
  readonly startupMs: number;
  /** Of the GETs that succeed; null if memory was not measured. */
  readonly retention: readonly Retention[] | null;
  /** Why a program ended by itself before anything was asked of it. */
  readonly trouble: string | null;
  /** The first error and the last lines that the programs printed at startup, each once. */
  readonly printed: readonly string[];
  /** What the client says that it can be asked for (its export `operations`); null: it says nothing. */
  readonly operations: readonly unknown[] | null;
};
