/** The release whose behaviour this is. It also accepts what clients send to Redis 7.2 when they connect. */
export const VERSION = "7.0.15";

/** Set where the behaviour `followsRedis` is off: repros of 0.5.0 need the replies that they got, even wrong ones. */
export const IS_OLDER_REPRO: boolean = process.env["SEEDBED_FOLLOWS_REDIS"] === "false";
