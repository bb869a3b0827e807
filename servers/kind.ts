/**
 * Defines `ServerKind`, the interface through which the rest of Seedbed uses a kind of server, such as Postgres or
 * Redis. CONTRIBUTING.md explains how to add a kind.
 */
import type { Address, Host, Program } from "../sim/host.ts";
import type { QueueAttributes } from "./aws/sqs-queues.ts";
import type { RealServer } from "./kit/real-server.ts";
import type { Standalone } from "./kit/standalone.ts";
import type { PostgresEngine } from "./postgres/guest.ts";
import type { Answer, Executed, Parameter, Query, QueryField } from "./query.ts";
import type { Store, StoreContext } from "./store.ts";
import type { Mail } from "./smtp/message.ts";

export type Variables = { readonly [name: string]: string };

/** The options that a scenario can set for a server. */
export type ServerOptions = {
  /**
   * The Postgres implementation: "installed" is the locally installed server, and "seedbed" is Seedbed's SQL engine.
   * Default: "installed" if there is one, and otherwise "seedbed".
   */
  readonly engine?: PostgresEngine;
  /** Additional command-line flags for the server (docs/servers/guests-redis.md). */
  readonly argv?: readonly string[];
  /** For AWS: the attributes of queues, by name (docs/servers/aws.md). */
  readonly queues?: QueueAttributes;
};

/** One server of an application. */
export type ServerNode = {
  readonly address: Address;
  readonly definition: ServerOptions;
  /** The environment of each of the application's programs. */
  readonly environments: readonly Variables[];
  /** True if this is an installed server that runs in real time, as described by its kind's `standalone`. */
  readonly isStandalone?: true;
};

export type Start = {
  /** The diagnostics channels to observe, if the server publishes them. */
  readonly channels: readonly string[];
  /** For an installed server: the directory with the data that each run starts from. */
  readonly image: string | undefined;
  /** Returns true if the seed decides how requests interleave, and false if episodes do. Call it when the host boots. */
  readonly isRandom?: () => boolean;
  readonly onMail?: (mail: Mail) => void;
};

/** An `.sql` file that the application's setup runs. */
export type Script = {
  readonly sql: string;
  readonly file: string;
  /** The root directory of the package of the program that the script belongs to. */
  readonly folder: string;
  /** Reads a file that the script includes. Throws UsageError on failure. */
  readonly read: (file: string) => string;
  /** The environment variables of the program that the script belongs to. */
  readonly env: Variables;
  /** Returns the contents of all `.sql` files of the application's setup. */
  readonly scripts: () => readonly string[];
};

export type ServerKind = {
  /** The name of this kind of server in messages to the user. */
  readonly title: string;
  /** The port on which the server listens. */
  readonly port: number;
  /** For a server with several ports: returns the port that serves a client which connects to `port`. */
  readonly portFor?: (port: number, options: ServerOptions) => number;
  /** The host name that `seedbed try` gives this server. */
  readonly host: string;
  /** How `seedbed try` detects that a program needs this kind of server. */
  readonly detection?: {
    /** True if `sent`, the first bytes on a connection, comes from a client of this kind of server. */
    readonly recognizes?: (sent: Buffer) => boolean;
    /** The ports that identify this kind of server when no kind recognizes the client's first bytes. */
    readonly ports: readonly number[];
    /**
     * If set, all addresses detected for this kind are treated as members of one cluster, and are routed to a single
     * host.
     */
    readonly isCluster?: true;
    /** Returns the server flags needed to serve a client that connected to `port` and sent these first bytes. */
    readonly flagsFor?: (client: { readonly port: number; readonly sent: Buffer }) => readonly string[];
  };
  /**
   * For a protocol with its own close handshake and heartbeats: a text in the bytes that the server sends when it
   * closes a connection on its own initiative.
   */
  readonly closeMarker?: string;
  /** For each URL scheme, the URL that replaces a placeholder in an example `.env` file. */
  readonly urls?: { readonly [scheme: string]: string };
  /** Returns the installed server that a host with these options uses, or undefined if it uses an emulator. */
  readonly real?: (options: ServerOptions) => RealServer | undefined;
  /**
   * How to run the installed server in real time. If absent, applications that run as real processes cannot use this
   * kind.
   */
  readonly standalone?: Standalone;
  /**
   * Creates the program that the server's host runs. Null for outside HTTP services, whose responses services/outside/
   * computes from the run's state.
   */
  readonly program: ((server: ServerNode, start: Start) => Program) | null;
  /** Creates the store that reads and restores the server's data. If absent, episodes report that data as untested. */
  readonly store?: (context: StoreContext, server: ServerNode) => Store;
  /** Runs the query of each invariant that has the property named by `field`. */
  readonly query?: {
    readonly field: QueryField;
    readonly run: (host: Host, server: ServerNode, query: Query) => Promise<Answer>;
  };
  /** The source text of an example invariant, which generated scenarios show in a comment. */
  readonly example?: string;
  /** Runs one SQL statement of a flow, with bound parameters. Required if `query.field` is "sql". */
  readonly execute?: (host: Host, server: ServerNode, sql: string, params: readonly Parameter[]) => Promise<Executed>;
  /**
   * Runs a setup script. The result has an `error` property if the script failed. Required if `query.field` is "sql".
   */
  readonly runScript?: (host: Host, server: ServerNode, script: Script) => Promise<object>;
};
