/** All that the rest of Seedbed knows about one kind of server. CONTRIBUTING.md explains how to add one. */
import type { Address, Host, Program } from "../sim/host.ts";
import type { QueueAttributes } from "./aws/sqs.ts";
import type { RealServer } from "./kit/real-server.ts";
import type { Standalone } from "./kit/standalone.ts";
import type { PostgresEngine } from "./postgres/guest.ts";
import type { Answer, Executed, Parameter, Query, QueryField } from "./query.ts";
import type { Store, StoreContext } from "./store.ts";
import type { Mail } from "./smtp/message.ts";

export type Variables = { readonly [name: string]: string };

/** What a scenario can set for a server. */
export type ServerOptions = {
  /** For Postgres: "installed" is the machine's own, and "seedbed" Seedbed's SQL engine. Default: "pglite". */
  readonly engine?: PostgresEngine;
  /** More flags for the server (docs/servers/guests-redis.md). */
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
  /** It is the `standalone` one of its kind. */
  readonly isStandalone?: true;
};

export type Start = {
  /** The diagnostics channels to observe, if the server publishes them. */
  readonly channels: readonly string[];
  /** For a real server: the directory with the data that a run starts with. */
  readonly image: string | undefined;
  readonly onMail?: (mail: Mail) => void;
};

/** An `.sql` file of the setup. */
export type Script = {
  readonly sql: string;
  readonly file: string;
  /** The directory of the program's package. */
  readonly folder: string;
  /** Reads a file that it includes. Throws UsageError. */
  readonly read: (file: string) => string;
  /** The environment of the program that it belongs to. */
  readonly env: Variables;
  /** The texts of all `.sql` files of the setup. */
  readonly scripts: () => readonly string[];
};

export type ServerKind = {
  /** Its name in messages. */
  readonly title: string;
  /** The port on which its program listens. */
  readonly port: number;
  /** For a server with several ports: the one that serves a client which asks for `port`. */
  readonly portFor?: (port: number, options: ServerOptions) => number;
  /** The name that `try` gives its host. */
  readonly host: string;
  /** How `try` finds that a program needs it. */
  readonly detection?: {
    /** Whether these are the first bytes of its clients. */
    readonly recognizes?: (sent: Buffer) => boolean;
    /** These decide if no kind recognizes the bytes. */
    readonly ports: readonly number[];
    /** Several addresses are the members of one cluster, and lead to one host. */
    readonly isCluster?: true;
    /** The flags that such a client needs. */
    readonly flagsFor?: (client: { readonly port: number; readonly sent: Buffer }) => readonly string[];
  };
  /** For a protocol with its own close and heartbeats: the text with which the server ends a connection by itself. */
  readonly farewell?: string;
  /** By scheme, the URL that replaces a placeholder in an example `.env` file. */
  readonly urls?: { readonly [scheme: string]: string };
  /** The installed program that serves such a host; undefined for an emulator. */
  readonly real?: (options: ServerOptions) => RealServer | undefined;
  /** Without it, real processes cannot use this kind. */
  readonly standalone?: Standalone;
  /** Null for outside HTTP services, which services/outside/ answers from the state of a run. */
  readonly program: ((server: ServerNode, start: Start) => Program) | null;
  /** Reads and restores its data. Without it, episodes report that data as a gap. */
  readonly store?: (context: StoreContext, server: ServerNode) => Store;
  /** Answers the invariants that have `field`. */
  readonly query?: {
    readonly field: QueryField;
    readonly run: (host: Host, server: ServerNode, query: Query) => Promise<Answer>;
  };
  /** An invariant, as source text, that generated scenarios show in a comment. */
  readonly example?: string;
  /** Required if `query.field` is "sql". Runs one statement of a flow, with bound parameters. */
  readonly execute?: (host: Host, server: ServerNode, sql: string, params: readonly Parameter[]) => Promise<Executed>;
  /** Required if `query.field` is "sql". The result has `error` if the script failed. */
  readonly runScript?: (host: Host, server: ServerNode, script: Script) => Promise<object>;
};
