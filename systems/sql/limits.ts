/** The limits of a front end. docs/systems/serve-sql.md says what happens beyond each. */
import { checkInteger } from "../ranges/options.ts";

export type SqlLimits = {
  readonly connectionsMax: number;
  /** How long a new connection may take to authenticate. */
  readonly authenticationUs: number;
  /** One protocol message, such as a Bind with all its values. */
  readonly messageBytesMax: number;
  /** The text of one Query or Parse message. */
  readonly statementBytesMax: number;
  /** Levels of the parse tree. An operator or a function call takes two. */
  readonly depthMax: number;
  /** Prepared statements of one session. */
  readonly statementsMax: number;
  /** Open portals of one session. */
  readonly portalsMax: number;
  /** The texts and values of a session's named statements and portals. Trees and plans are many times as large. */
  readonly preparedBytesMax: number;
  /** Savepoints of one transaction. */
  readonly savepointsMax: number;
  /** What one statement may keep in memory to sort, group or join. */
  readonly memoryBytesMax: number;
  /** The fewest values of a sequence that are reserved at a time. */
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

/** Throws RangeError for an unknown or invalid limit. */
export function sqlLimitsOf(given: Partial<SqlLimits> = {}): SqlLimits {
  const limits = { ...SQL_LIMITS, ...given };
  for (const [name, value] of Object.entries(limits)) {
    if (!Object.hasOwn(SQL_LIMITS, name)) throw new RangeError(`There is no limit ${name}.`);
    checkInteger(name, value, 1);
  }
  return limits;
}
