/** Programs for `guest` that emulate servers that are not written in JavaScript. */
import type { Program } from "../../sim/host.ts";
import { DECLARATIONS } from "../../systems/declarations.ts";

/** Compiled files lie next to each other as the sources do. */
const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";

/** A Redis emulator with the flags of `redis-server`: `guest(redisServer, { argv: ["--appendonly", "yes"] })`. */
export const redisServer: URL = new URL(`../../servers/redis/emulator/server.${extension}`, import.meta.url);

/** Run by `postgres`, which prepares its first database. */
export const postgresServer: URL = new URL(`../../servers/postgres/emulator/server.${extension}`, import.meta.url);

/** Run by `aws`, behind the server that clients see. */
export const awsServer: URL = new URL(`../../servers/aws/emulator/server.${extension}`, import.meta.url);

/** Run by `postgres` with `engine: "seedbed"`. */
export const sqlServer: URL = guestOf("sql");

/** Run by `etcd`, which derives a member's flags from its host. */
export const etcdServer: URL = guestOf("etcd");

/** Registered, because a scenario may have its programs from another copy of this module. */
const KEEPS_DATA = Symbol.for("seedbed.keepsData");

/** Marks the program of one of Seedbed's servers that loses no acknowledged write when it is killed. */
export function keepingData(program: Program): Program {
  return Object.assign(program, { [KEEPS_DATA]: true, isProvided: true });
}

export function keepsData(server: unknown): boolean {
  return typeof server === "function" && KEEPS_DATA in server;
}

/** The package contains only the guest programs that systems declare. */
function guestOf(system: string): URL {
  if (!DECLARATIONS.some(({ name, node }) => name === system && node?.hasGuest))
    throw new RangeError(`the system ${system} declares no guest program`);
  return new URL(`../../systems/${system}/node/guest.${extension}`, import.meta.url);
}
