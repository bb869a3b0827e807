/** Checks once, before any work, whether a Redis server can hold the queue. */
import type { Redis } from "ioredis";
import { UsageError } from "../../runtime/command/errors.ts";
import { type Address, errorText } from "./address.ts";

/**
 * The outcome of probing Redis: a failure that is worth retrying, or success. `hasInfo` is true if the server allows
 * INFO, so that its eviction policy is known.
 */
export type ProbeResult = { readonly hasInfo: boolean } | { readonly failure: Error };

/** Matches the errors with which a Redis Cluster rejects keys in different slots, or a database other than 0. */
const CLUSTER_ERROR = /^(CROSSSLOT|CLUSTERDOWN|MOVED) |not allowed in cluster mode/;

export function isReply(error: unknown): error is Error {
  return error instanceof Error && error.name === "ReplyError";
}

/** Returns true if the error means that Redis is still loading its data after a restart. */
export function isLoading(error: Error): boolean {
  return error.message.startsWith("LOADING");
}

/**
 * Checks that a Redis server is usable. `redis` must not be connected yet, and `keys` must be in different hash slots.
 * Returns a failure if another attempt may succeed. Throws UsageError for a cluster, a server that may evict keys, or
 * denied access.
 */
export async function probe(redis: Redis, address: Address, keys: readonly string[]): Promise<ProbeResult> {
  // Collect error events too. `connect` reports only a closed connection, and nothing about a nonexistent database.
  const errors: Error[] = [];
  redis.on("error", (error) => errors.push(error));
  let info: string | null = null;
  try {
    await redis.connect();
    info = await redis.info("memory").catch(nullIfDenied);
    await redis.exists(...keys).catch((error: Error) => {
      // A server that is still loading is fine if it allows INFO, because ioredis's ready check then waits for the
      // data.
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

/**
 * Returns null if Redis denied INFO, and rethrows other errors. INFO is in the ACL category `@dangerous`, and
 * `rename-command` can remove it.
 */
function nullIfDenied(error: Error): null {
  if (/^(NOPERM|ERR unknown command)/.test(error.message)) return null;
  throw error;
}
