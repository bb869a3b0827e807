/**
 * The configurable limits of a SQL front end. systems/sql/docs/serve-sql.md describes what happens when each is
 * exceeded.
 */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { checkInteger } from "../ranges/options.ts";

export type SqlLimits = {
  readonly connectionsMax: number;
  /** Maximum time that a new connection may take to authenticate, in microseconds. */
  readonly authenticationUs: number;
  /** Maximum size in bytes of one protocol message, such as a Bind with all its values. */
  readonly messageBytesMax: number;
  /** Maximum size in bytes of the SQL text of one Query or Parse message. */
  readonly statementBytesMax: number;
  /** Maximum depth of a statement's parse tree. An operator or a function call adds two levels. */
  readonly depthMax: number;
  /** Maximum number of prepared statements per session. */
  readonly statementsMax: number;
  /** Maximum number of open portals per session. */
  readonly portalsMax: number;
  /**
   * Maximum total size in bytes of the texts and parameter values of a session's named statements and portals. Their
   * parse trees and plans use many times as much memory.
   */
  readonly preparedBytesMax: number;
  /** Maximum number of savepoints per transaction. */
  readonly savepointsMax: number;
  /** Maximum number of bytes that one statement may keep in memory to sort, group or join. */
  readonly memoryBytesMax: number;
  /** Minimum number of sequence values that a front end reserves at a time. */
  readonly sequenceBlock: number;
};

export const SQL_LIMITS: SqlLimits = {
  connectionsMax: 100,
  authenticationUs: 60_000_000,
  messageBytesMax: 16 << 20,
  statementBytesMax: 1 << 20,
  depthMax: 1_000,
  statementsMax: 10_000,
  portalsMax: 100,
  preparedBytesMax: 4 << 20,
  savepointsMax: 10_000,
  memoryBytesMax: 256 << 20,
  sequenceBlock: 32,
};

/** Returns the default limits, overridden by `given`. Throws RangeError for an unknown or invalid limit. */
export function sqlLimitsOf(given: Partial<SqlLimits> = {}): SqlLimits {
  refuseUnknown("options.limits", given, { defaults: SQL_LIMITS });
  const limits = { ...SQL_LIMITS, ...given };
  for (const [name, value] of Object.entries(limits)) {
    checkInteger(name, value, 1);
  }
  return limits;
}
