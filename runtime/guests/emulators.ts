/**
 * Guest programs that emulate servers, such as Redis and Postgres, whose real implementations are not in JavaScript.
 */
import type { Program } from "../../sim/host.ts";
import { DECLARATIONS } from "../../systems/declarations.ts";

/** The extension of the emulators' files: "ts" in the sources, "js" in a build, which has the same directory layout. */
const extension = import.meta.url.endsWith(".ts") ? "ts" : "js";

/** A Redis emulator with the flags of `redis-server`: `guest(redisServer, { argv: ["--appendonly", "yes"] })`. */
export const redisServer: URL = new URL(`../../servers/redis/emulator/server.${extension}`, import.meta.url);

/** The Postgres emulator's program. `postgres` runs it, and prepares its first database. */
export const postgresServer: URL = new URL(`../../servers/postgres/emulator/server.${extension}`, import.meta.url);

/** The AWS emulator's program. `aws` runs it behind the server to which clients connect. */
export const awsServer: URL = new URL(`../../servers/aws/emulator/server.${extension}`, import.meta.url);

/** The program of Seedbed's own SQL server. `postgres` runs it with `engine: "seedbed"`. */
export const sqlServer: URL = guestOf("sql");

/** The etcd emulator's program. `etcd` runs it, and derives each member's flags from its host. */
export const etcdServer: URL = guestOf("etcd");

/**
 * Marks a server program that keeps its data when killed. It is a global symbol, because this module may be loaded
 * twice.
 */
const KEEPS_DATA = Symbol.for("seedbed.keepsData");

/** Marks the program of a built-in server as one that loses no acknowledged write when it is killed. */
export function keepingData(program: Program): Program {
  return Object.assign(program, { [KEEPS_DATA]: true, isProvided: true });
}

export function keepsData(server: unknown): boolean {
  return typeof server === "function" && KEEPS_DATA in server;
}

/**
 * Returns the URL of a built-in system's guest program. Throws unless it is declared, as only those are in the package.
 */
function guestOf(system: string): URL {
  if (!DECLARATIONS.some(({ name, node }) => name === system && node?.hasGuest))
    throw new RangeError(`the system ${system} declares no guest program`);
  return new URL(`../../systems/${system}/node/guest.${extension}`, import.meta.url);
}
