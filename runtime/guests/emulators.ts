/** Programs for `guest` that emulate servers that are not written in JavaScript. */
import { DECLARATIONS } from "../../systems/declarations.ts";

/** Compiled files lie next to each other as the sources do. */
const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";

/** A Redis emulator with the flags of `redis-server`: `guest(redisServer, { argv: ["--appendonly", "yes"] })`. */
export const redisServer: URL = new URL(`../../servers/redis/emulator/server.${extension}`, import.meta.url);

/** Run by `postgres`, which prepares its first database. */
export const postgresServer: URL = new URL(`../../servers/postgres/emulator/server.${extension}`, import.meta.url);

/** Run by `postgres` with `engine: "seedbed"`. */
export const sqlServer: URL = guestOf("sql");

/** Run by `etcd`, which derives a member's flags from its host. */
export const etcdServer: URL = guestOf("etcd");

/** The package contains only the guest programs that systems declare. */
function guestOf(system: string): URL {
  if (!DECLARATIONS.some(({ name, node }) => name === system && node?.hasGuest))
    throw new RangeError(`the system ${system} declares no guest program`);
  return new URL(`../../systems/${system}/node/guest.${extension}`, import.meta.url);
}
