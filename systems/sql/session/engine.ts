/** A SQL front end without sockets. It keeps only caches: all data is in the store. */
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
  /** From `loadParser` in `seedbed/sql/node`. */
  readonly parse: Parse;
  readonly limits?: Partial<SqlLimits>;
  /** The defaults of every session, as pairs of a parameter's name and its value. */
  readonly settings?: Assignments;
};

export type SqlEngine = {
  readonly limits: SqlLimits;
  /** Throws SqlError for an invalid setting, and if there are too many sessions. */
  connect(options?: ConnectOptions): Session;
  /** Like `connect`, for `serveSql`. */
  open(options: BackendOptions): Backend;
};

/** `db` must have the encoding "latin1". Throws RangeError for an invalid limit, and SqlError for an invalid setting. */
export function sqlEngine(host: Host, db: TransactionClient, options: SqlEngineOptions): SqlEngine {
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
    transactions: 0,
  };
  const open = (wanted: BackendOptions): Backend => {
    if (shared.sessions.size >= limits.connectionsMax) throw new SqlError("53300", "sorry, too many clients already");
    return new Backend(shared, wanted);
  };
  return { limits, open, connect: (wanted = {}) => sessionOf((onFatal) => open({ ...wanted, onFatal })) };
}
