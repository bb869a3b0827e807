/** Tells the servers that Seedbed provides, such as `redisServer` and `postgres()`, from the user's own. */
import { keepsData, redisServer } from "../runtime/guests/emulators.ts";
import type { Definition, Server } from "./definition.ts";

/** True for a server that Seedbed provides, with or without options. */
export function isProvided(server: Server | undefined): boolean {
  return isRedis(server) || isRedis(Object(server).file) || keepsData(server);
}

/**
 * Returns the `serverKind` of each server from `seedbed/guests` that has its own default faults, environment
 * variables or limits.
 */
export function serverKindsOf({ server, servers }: Pick<Definition<never>, "server" | "servers">): string[] {
  const all = typeof servers === "object" ? Object.values(servers) : [server];
  return all.flatMap((each) => (typeof each === "function" && "serverKind" in each ? String(each.serverKind) : []));
}

/**
 * Returns true for an emulator that is killed and restarted by default. That is Redis, and with `stress` also any
 * emulator that keeps its data across a restart.
 */
export function isRestarted(server: Server | undefined, { stress = true }: Pick<Definition<never>, "stress">): boolean {
  return isRedis(server) || (stress && keepsData(server));
}

export function areAllRestarted(definition: Pick<Definition<never>, "server" | "servers" | "stress">): boolean {
  const { server, servers } = definition;
  return Object.values(typeof servers === "object" ? servers : { server }).every((each) =>
    isRestarted(each, definition),
  );
}

/**
 * True if all servers are provided by Seedbed, so that only a client library is tested. Such a library has no replicas
 * that mask a single fault and no journal to fill. Storms and high load would only displace the fault conditions and
 * long lock holds that its bugs need.
 */
export function testsOnlyClients({ server, servers }: Pick<Definition<never>, "server" | "servers">): boolean {
  const all = typeof servers === "object" ? Object.values(servers) : [server];
  return all.length > 0 && all.every((each) => isRedis(each) || keepsData(each));
}

/** Returns the hosts that run servers provided by Seedbed, whose durability is not under test. */
export function providedHosts({ server, servers = 1 }: Pick<Definition<never>, "server" | "servers">): string[] {
  const numbered = (length: number) => Array.from({ length }, (_, i) => [`n${i + 1}`, server] as const);
  const all = typeof servers === "object" ? Object.entries(servers) : numbered(servers);
  return all.flatMap(([name, each]) => (isRedis(each) || keepsData(each) ? name : []));
}

/**
 * True if `server` is Seedbed's `redisServer`. It compares URLs by text, because a scenario may have the URL from
 * another copy of the module.
 */
export function isRedis(server: Server | undefined): boolean {
  return server instanceof URL && server.href === redisServer.href;
}
