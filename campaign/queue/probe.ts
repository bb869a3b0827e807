/** Checks once, before any work, whether a Redis server can hold the queue. */
import type { Redis } from "ioredis";
import { UsageError } from "../../runtime/command/errors.ts";
import { type Address, errorText } from "./address.ts";

/** `hasInfo`: the server allows INFO, so its eviction policy is known. */
export type ProbeResult = { readonly hasInfo: boolean } | { readonly failure: Error };

/** The errors with which a cluster rejects keys of different slots, or a database other than 0. */
const CLUSTER_ERROR = /^(CROSSSLOT|CLUSTERDOWN|MOVED) |not allowed in cluster mode/;

export function isReply(error: unknown): error is Error {
  return error instanceof Error && error.name === "ReplyError";
}

/** The server is reading its data after a restart. */
export function isLoading(error: Error): boolean {
  return error.message.startsWith("LOADING");
}

/**
 * `redis` is a client that has not connected yet; `keys` are in different hash slots. Returns a failure where another
 * attempt may succeed. Throws UsageError for a cluster, a server that may evict keys, and one that denies access.
 */
export async function probe(redis: Redis, address: Address, keys: readonly string[]): Promise<ProbeResult> {
  // `connect` itself only reports a closed connection, and nothing about a database that does not exist.
  const errors: Error[] = [];
  redis.on("error", (error) => errors.push(error));
  let info: string | null = null;
  try {
    await redis.connect();
    info = await redis.info("memory").catch(nullIfDenied);
    await redis.exists(...keys).catch((error: Error) => {
      // The ready check of ioredis waits for the data, but needs INFO.
      if (info === null || !isLoading(error)) throw error;
    });
  } catch (error) {
    errors.push(error as Error);
  } finally {
    redis.disconnect();
  }
  const [failure] = errors;
  if (failure !== undefined) {
    if (!isReply(failure) || isLoading(failure)) return { failure };
    throw new UsageError(
      CLUSTER_ERROR.test(failure.message)
        ? `--queue: ${address.shown} is a Redis Cluster, which is not supported. Use a standalone server.`
        : `--queue: ${address.shown}: Redis refuses: ${errorText(failure, address)}`,
    );
  }
  const policy = /maxmemory_policy:([\w-]+)/.exec(info ?? "")?.[1] ?? "noeviction";
  if (policy === "noeviction") return { hasInfo: info !== null };
  throw new UsageError(
    `--queue: ${address.shown} drops keys when its memory is full (maxmemory-policy ${policy}), and runs would be lost. Set it to noeviction.`,
  );
}

/** INFO is in the ACL category `@dangerous`, and `rename-command` can remove it. */
function nullIfDenied(error: Error): null {
  if (/^(NOPERM|ERR unknown command)/.test(error.message)) return null;
  throw error;
}
