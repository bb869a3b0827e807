/**
 * Describes how to run an installed server in real time, behind a proxy, for an application that runs as real
 * processes.
 */
import type { Installed } from "../../runtime/packages/installed.ts";
import type { Address, Host } from "../../sim/host.ts";

/** The user name and the database name in the environment variables that programs receive. */
export const APP = "app";

export type Rows = readonly (readonly (string | null)[])[];

/** The proxy's access to both directions of a new connection, for the duration of its login. */
export type Handshake = {
  /**
   * `fromClient` and `fromServer` each wait for one message. `lengthOf` returns the message's length, or undefined
   * while that is unknown.
   */
  fromClient(lengthOf: (bytes: Buffer) => number | undefined): Promise<Buffer>;
  fromServer(lengthOf: (bytes: Buffer) => number | undefined): Promise<Buffer>;
  toClient(bytes: Buffer): void;
  toServer(bytes: Buffer): void;
  /** Sends everything that the client writes after its login to `onBytes` instead of the server. */
  divert(onBytes: (bytes: Buffer) => void): void;
  /** Returns the database to use for a login that names the database `named`, and creates it if necessary. */
  databaseFor(named: string): Promise<string>;
  /** Runs a statement as the administrator, unless an earlier login has already run it. */
  once(sql: string): Promise<unknown>;
};

export type Standalone = {
  /** Returns the server's installation, or null if it is not installed. */
  readonly installed: () => Installed | null;
  /** The names of the system packages that provide the server. */
  readonly packages: string;
  /** Matches the schemes of the server's connection URLs. */
  readonly schemes: RegExp;
  /**
   * An alternative name for this kind in the `servers` option. If it is used, `commands` is called with `isAlias` true.
   */
  readonly alias?: string;
  /**
   * Returns the command lines that initialize and start the server, with its data in `folder`/data. The started server
   * listens on `socket` in the folder, and then prints a line that matches `ready`.
   */
  readonly commands: (
    folder: string,
    isAlias: boolean,
  ) => { readonly initialize: readonly string[]; readonly serve: readonly string[] };
  readonly socket: string;
  readonly ready: RegExp;
  /** The signal that makes the server save its data and exit. */
  readonly stopSignal: "SIGINT" | "SIGTERM";
  /** The default paths at which clients look for the server's Unix socket. */
  readonly usualSockets: readonly string[];
  readonly variables: (port: number) => { readonly [name: string]: string };
  /** True if a client's bytes end at a point where it waits for a reply. Also true if they violate the protocol. */
  readonly isWhole: (bytes: Buffer) => boolean;
  /**
   * Matches the requests that the proxy cannot hold back, because they depend on the connection's state or wait for
   * events.
   */
  readonly untracked?: RegExp;
  /**
   * Performs a client's login, accepting any password and declining TLS. Returns the session's id, as the query
   * `sql.waits` reports it.
   */
  readonly logIn: (handshake: Handshake) => Promise<number>;
  readonly sql?: {
    /** Runs SQL as the administrator, in the first of `systemDatabases`. Rejects with the server's error. */
    readonly ask: (host: Host, to: Address, sql: string) => Promise<Rows>;
    readonly systemDatabases: readonly string[];
    readonly databases: string;
    readonly creation: (database: string) => readonly string[];
    /**
     * Returns a query for lock waits. Each row has the id of a waiting session and the id of a session that blocks it.
     */
    readonly waits: () => string;
    /** Minimum interval between two queries for lock waits. Within it, the server would return a cached result. */
    readonly waitsApartUs: number;
  };
};
