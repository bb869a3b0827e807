/**
 * The Redis release that is emulated. The emulator also accepts the commands that clients send to Redis 7.2 when they
 * connect.
 */
export const VERSION = "7.0.15";

/**
 * True if the behaviour `followsRedis` is off. Repros from release 0.5.0 must get the same replies as they did then,
 * even incorrect ones.
 */
export const IS_OLDER_REPRO: boolean = process.env["SEEDBED_FOLLOWS_REDIS"] === "false";

/**
 * True if the emulator has the fixes of release 0.11.0 (`correctsStores`), such as a realistic WAIT. False only when
 * replaying a run that was recorded before that release.
 */
export const IS_CORRECTED: boolean = process.env["SEEDBED_CORRECTS_STORES"] !== "false";

/** True in strict mode, in which the replica can lag before a failover. False in tests of an edition before "0.11". */
export const IS_STRICT: boolean = process.env["SEEDBED_IS_STRICT"] !== "false";

/** Lists `what` as untested in the summary of a campaign. The simulator replaces `report` when it boots the server. */
export const untested: { report: (what: string) => void } = { report: () => {} };
