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

/** False in a repro from before release 0.11.0, which lacks the behaviour `correctsStores`. */
export const IS_CORRECTED: boolean = process.env["SEEDBED_CORRECTS_STORES"] !== "false";

/** False in a test of an edition before "0.11", whose replica never lags before a failover. */
export const IS_STRICT: boolean = process.env["SEEDBED_IS_STRICT"] !== "false";

/** Lists `what` as untested in the summary of a campaign. The simulator replaces `report` when it boots the server. */
export const untested: { report: (what: string) => void } = { report: () => {} };
