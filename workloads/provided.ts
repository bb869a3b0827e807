/**
 * Extra configuration for the servers that Seedbed provides: credentials for `aws()`, and durability and a replica for
 * Redis.
 */
import { REDIS_KINDS } from "../nemesis/kinds/servers.ts";
import { AWS_VARIABLES } from "../servers/aws/guest.ts";
import { REPLICATED } from "../servers/redis/kind.ts";
import { type Definition, namedKinds, type Server } from "./definition.ts";
import { isRedis, serverKindsOf } from "./provided-kinds.ts";

type Provided = Pick<Definition<never>, "server" | "servers" | "faults">;

/**
 * Flags with which Redis loses nothing in a crash, so that its clients' guarantees can be checked across its restarts.
 */
const DURABLE = ["--appendonly", "yes", "--appendfsync", "always"];

/** Returns the server with the Redis flags that this workload needs. Other servers are returned unchanged. */
export function configured(server: Server, { faults = {} }: Provided, needsStorage: boolean): Server {
  if (typeof server !== "object") return server;
  const given = server instanceof URL ? { file: server } : server;
  if (!isRedis(given.file)) return server;
  const failsOver = REDIS_KINDS.some((kind) => namedKinds(faults, "servers").includes(kind));
  const added = [...(isRedis(server) && needsStorage ? DURABLE : []), ...(failsOver ? REPLICATED : [])];
  return added.length === 0 ? server : { ...given, argv: [...added, ...(given.argv ?? [])] };
}

/** Returns the default environment variables for every guest of the workload. */
export function variablesOf(definition: Provided): { readonly [name: string]: string } {
  return serverKindsOf(definition).includes("aws") ? AWS_VARIABLES : {};
}
