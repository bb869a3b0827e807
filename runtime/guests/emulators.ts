/** Programs for `guest` that emulate servers that are not written in JavaScript. */

/** Compiled files lie next to each other as the sources do. */
const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";

/** A Redis emulator with the flags of `redis-server`: `guest(redisServer, { argv: ["--appendonly", "yes"] })`. */
export const redisServer: URL = new URL(`../emulators/redis/server.${extension}`, import.meta.url);

/** Run by `postgres`, which prepares its first database. */
export const postgresServer: URL = new URL(`../emulators/postgres/server.${extension}`, import.meta.url);

/** Run by `postgres` with `engine: "seedbed"`. */
export const sqlServer: URL = new URL(`../../systems/sql/node/guest.${extension}`, import.meta.url);

/** Run by `etcd`, which derives a member's flags from its host. */
export const etcdServer: URL = new URL(`../../systems/etcd/node/guest.${extension}`, import.meta.url);
