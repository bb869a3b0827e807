/** `seedbed/sql`: a Postgres-compatible front end on `seedbed/transactions`. See systems/sql/docs/sql.md. */
export { type ErrorFields, LimitError, SqlError, UnsupportedError } from "./errors.ts";
export { SQL_LIMITS, type SqlLimits } from "./limits.ts";
export type { ConnectOptions } from "./session/context.ts";
export { type SqlEngine, type SqlEngineOptions, sqlEngine } from "./session/engine.ts";
export type { QueryResult, Session } from "./session/session.ts";
export type { Parse } from "./session/statements.ts";
export type { SqlType, Value } from "./types/index.ts";
export type { Authenticator } from "./wire/handshake.ts";
export { type SqlServer, type SqlServerOptions, serveSql } from "./wire/server.ts";
