/** An installed server that runs in real time, behind a proxy, for an application of real processes. */
import type { Installed } from "../../runtime/packages/installed.ts";
import type { Address, Host } from "../../sim/host.ts";

/** The user and the database in the variables that programs get. */
export const APP = "app";

export type Rows = readonly (readonly (string | null)[])[];

/** Both directions of a new connection, until its login is done. */
export type Handshake = {
  /** These wait for one message. `lengthOf` returns undefined while its length is unknown. */
  fromClient(lengthOf: (bytes: Buffer) => number | undefined): Promise<Buffer>;
  fromServer(lengthOf: (bytes: Buffer) => number | undefined): Promise<Buffer>;
  toClient(bytes: Buffer): void;
  toServer(bytes: Buffer): void;
  /** Gets what the client sends after its login, in place of the server. */
  divert(onBytes: (bytes: Buffer) => void): void;
  /** The database for a login that names this one. It exists afterwards. */
  databaseFor(named: string): Promise<string>;
  /** Runs a statement as the administrator, unless an earlier login has. */
  once(sql: string): Promise<unknown>;
};

export type Standalone = {
  /** Null if there is none. */
  readonly installed: () => Installed | null;
  /** The packages that have it. */
  readonly packages: string;
  /** The schemes of its URLs. */
  readonly schemes: RegExp;
  /** Another name in `servers`, for which `commands` get `isAlias`. */
  readonly alias?: string;
  /** They keep the data in `folder`/data. `serve` listens on `socket` in the folder, and then prints `ready`. */
  readonly commands: (
    folder: string,
    isAlias: boolean,
  ) => { readonly initialize: readonly string[]; readonly serve: readonly string[] };
  readonly socket: string;
  readonly ready: RegExp;
  /** Makes it save its data and exit. */
  readonly stopSignal: "SIGINT" | "SIGTERM";
  /** Where clients look for its socket. */
  readonly usualSockets: readonly string[];
  readonly variables: (port: number) => { readonly [name: string]: string };
  /** Whether a client's bytes end where it waits for a reply. Also true if they break the protocol. */
  readonly isWhole: (bytes: Buffer) => boolean;
  /** The requests that depend on the state of a connection or wait for events, and so cannot be held. */
  readonly untracked?: RegExp;
  /** Accepts any password, and declines TLS. Returns the id of the session in `sql.waits`. */
  readonly logIn: (handshake: Handshake) => Promise<number>;
  readonly sql?: {
    /** As the administrator, in the first of `systemDatabases`. Rejects with the server's error. */
    readonly ask: (host: Host, to: Address, sql: string) => Promise<Rows>;
    readonly systemDatabases: readonly string[];
    readonly databases: string;
    readonly creation: (database: string) => readonly string[];
    /** Each row has a session that waits for a lock, and one that it waits for. */
    readonly waits: () => string;
    /** The server answers it from a cache unless this much time has passed. */
    readonly waitsApartUs: number;
  };
};
