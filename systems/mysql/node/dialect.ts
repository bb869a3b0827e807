/** The interface for the driver's operations that differ between MariaDB and MySQL. */
import type { ServerStatus } from "../driver.ts";
import type { Position } from "../position.ts";
import { MARIADB } from "./mariadb.ts";
import { MYSQL } from "./mysql.ts";
import type { Account, Session } from "./session.ts";
import type { Table } from "./tables.ts";

/** Runs `work` on a separate, temporary connection to a server, and then closes that connection. */
export type WithSession = <T>(work: (session: Session) => Promise<T>) => Promise<T>;

export type Source = {
  /** The replication source's name in the topology, as host:port. */
  readonly server: string;
  readonly host: string;
  readonly port: number;
  readonly account: Account;
  /** Runs `work` on a connection to the source. */
  readonly ask: WithSession;
};

export type Dialect = {
  /** The values that global variables must have. */
  readonly required: { readonly [variable: string]: string };
  /** The SQL statement that lists the server's replication connections. */
  readonly showReplicas: string;
  /** The SQL statement that lists all InnoDB tables as "database/table". It needs no privilege on those tables. */
  readonly showTables: string;
  readonly stopReceiving: string;
  /** Returns the active replication filters that `required` cannot check, as "name=value". */
  filters(session: Session): Promise<readonly string[]>;
  status(session: Session): Promise<ServerStatus>;
  /**
   * Ends the sessions of earlier managers, and returns once none of their statements can take effect. `checkEpoch`
   * throws if a later manager has already taken over.
   */
  exclude(session: Session, checkEpoch: () => Promise<void>): Promise<void>;
  openForWrites(session: Session, isSemiSync: boolean): Promise<void>;
  /**
   * Ends the commits that await a replica's acknowledgement, without reporting success to their clients. `closer` is
   * the id of the session that they block from setting read-only mode.
   */
  endWaitingCommits(session: Session, closer: string): Promise<void>;
  detach(session: Session): Promise<void>;
  /** Starts replication from `source`. The server must be detached from any previous source. */
  replicate(session: Session, source: Source, acknowledges: boolean): Promise<void>;
  /** Empties the binary log, and makes it start at `position`. */
  setPosition(session: Session, position: Position): Promise<void>;
  /** Starts a transaction with a consistent snapshot, and returns its position. */
  beginSnapshot(session: Session, tables: readonly Table[], withSession: WithSession): Promise<Position>;
};

export function dialectOf({ product }: Session): Dialect {
  return product === "MariaDB" ? MARIADB : MYSQL;
}
