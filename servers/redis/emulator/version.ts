/** The release whose behaviour this is. It also accepts what clients send to Redis 7.2 when they connect. */
export const VERSION = "7.0.15";
