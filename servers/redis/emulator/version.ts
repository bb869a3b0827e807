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
