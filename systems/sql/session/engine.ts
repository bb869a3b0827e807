/** A SQL front end without a network server. It holds only caches, and all data is in the transactional store. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host } from "../../../sim/host.ts";
import type { TransactionClient } from "../../transactions/index.ts";
import { Database } from "../catalog/database.ts";
import { SqlError } from "../errors.ts";
import { type SqlLimits, sqlLimitsOf } from "../limits.ts";
import { Backend } from "./backend.ts";
import type { BackendOptions, ConnectOptions, Shared } from "./context.ts";
import { reportFailure } from "./failures.ts";
import { type Session, sessionOf } from "./session.ts";
import { type Assignments, Settings } from "./settings.ts";
import { type Parse, Statements } from "./statements.ts";

export type SqlEngineOptions = {
  /** The SQL parser, which `loadParser` in `seedbed/sql/node` returns. */
  readonly parse: Parse;
  readonly limits?: Partial<SqlLimits>;
  /** Default values of run-time parameters for every session, as pairs of name and value. */
  readonly settings?: Assignments;
  /** If true, every database name means the store's one database, as suits a test. Default: false. */
  readonly acceptsAnyDatabase?: boolean;
};

export type SqlEngine = {
  readonly limits: SqlLimits;
  /** Opens a session. Throws SqlError if a setting is invalid, or if there are too many sessions. */
  connect(options?: ConnectOptions): Session;
  /** Opens a session like `connect`, but returns the protocol-level backend that `serveSql` uses. */
  open(options: BackendOptions): Backend;
};

/**
 * Creates a SQL front end on the transactional store `db`, which must use the encoding "latin1". Throws RangeError for
 * an invalid limit, and SqlError for an invalid setting.
 */
export function sqlEngine(host: Host, db: TransactionClient, options: SqlEngineOptions): SqlEngine {
  refuseUnknown("sqlEngine", options, { names: "parse limits settings acceptsAnyDatabase" });
  const { parse, settings = [] } = options;
  const limits = sqlLimitsOf(options.limits);
  try {
    new Settings(settings, limits.connectionsMax);
  } catch (error) {
    throw reportFailure(host, error, "");
  }
  const shared: Shared = {
    host,
    db,
    limits,
    settings,
    database: new Database(host, db, { sequenceBlock: limits.sequenceBlock }),
    statements: new Statements(parse, limits),
    sessions: new Map(),
    accesses: host.channel("sql.access"),
    acceptsAnyDatabase: options.acceptsAnyDatabase === true,
    transactions: 0,
  };
  const open = (wanted: BackendOptions): Backend => {
    if (shared.sessions.size >= limits.connectionsMax) throw new SqlError("53300", "sorry, too many clients already");
    return new Backend(shared, wanted);
  };
  const connect = (wanted: ConnectOptions = {}): Session => {
    refuseUnknown("connect", wanted, { names: "user database client settings onNotice" });
    return sessionOf((onFatal) => open({ ...wanted, onFatal }));
  };
  return { limits, open, connect };
}
