/** What the driver does differently on MariaDB and on MySQL. */
import type { ServerStatus } from "../driver.ts";
import type { Position } from "../position.ts";
import { MARIADB } from "./mariadb.ts";
import { MYSQL } from "./mysql.ts";
import type { Account, Session } from "./session.ts";
import type { Table } from "./tables.ts";

/** Runs `work` on another connection to the same server, and closes it. */
export type Aside = <T>(work: (session: Session) => Promise<T>) => Promise<T>;

export type Source = {
  /** As the topology names it. */
  readonly server: string;
  readonly host: string;
  readonly port: number;
  readonly account: Account;
  /** Runs `work` on a connection to the source. */
  readonly ask: Aside;
};

export type Dialect = {
  /** The values that global variables must have. */
  readonly required: { readonly [variable: string]: string };
  /** Lists every connection to a source. */
  readonly showReplicas: string;
  /** Lists the InnoDB tables as "database/table", which needs no privilege on them. */
  readonly showTables: string;
  readonly stopReceiving: string;
  /** The replication filters that are no global variables, as "name=value". */
  filters(session: Session): Promise<readonly string[]>;
  status(session: Session): Promise<ServerStatus>;
  /** Returns once no earlier manager's statement can take effect. `checkEpoch` fails if this manager is the earlier. */
  exclude(session: Session, checkEpoch: () => Promise<void>): Promise<void>;
  openForWrites(session: Session, isSemiSync: boolean): Promise<void>;
  /** The session `closer` waits to set read-only mode. Ends the commits that delay it, without reporting success. */
  endWaitingCommits(session: Session, closer: string): Promise<void>;
  detach(session: Session): Promise<void>;
  /** On a detached server. */
  replicate(session: Session, source: Source, acknowledges: boolean): Promise<void>;
  /** Empties the binary log, and makes it start at `position`. */
  setPosition(session: Session, position: Position): Promise<void>;
  /** Starts a transaction with a consistent snapshot, and returns its position. */
  beginSnapshot(session: Session, tables: readonly Table[], aside: Aside): Promise<Position>;
};

export function dialectOf({ product }: Session): Dialect {
  return product === "MariaDB" ? MARIADB : MYSQL;
}
