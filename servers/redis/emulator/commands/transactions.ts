/** The Redis commands for transactions. EXEC runs the queued commands atomically, unless a watched key has changed. */
import { type Call, type Commands, reads } from "../command.ts";
import { RedisError } from "../errors.ts";
import { NO_ARRAY, OK, orError, type Reply } from "../reply.ts";

export const TRANSACTIONS: Commands = {
  multi: reads(
    1,
    ({ client }) => {
      if (client.queue !== null) throw new RedisError("ERR MULTI calls can not be nested");
      client.queue = [];
      return OK;
    },
    ...(["noscript", "immediate"] as const),
  ),
  exec: reads(1, exec, "noscript", "immediate"),
  discard: reads(
    1,
    ({ client }) => {
      if (client.queue === null) throw new RedisError("ERR DISCARD without MULTI");
      client.endTransaction();
      return OK;
    },
    ...(["noscript", "immediate"] as const),
  ),
  watch: reads(
    -2,
    ({ client, db }, keys) => {
      if (client.queue !== null) throw new RedisError("ERR WATCH inside MULTI is not allowed");
      for (const key of keys)
        if (!client.watched.some((each) => each.database === db && each.key === key))
          client.watched.push({ database: db, key, wasExpired: db.isExpired(key) });
      return OK;
    },
    ...(["noscript", "immediate"] as const),
  ),
  unwatch: reads(
    1,
    ({ client }) => {
      client.unwatch();
      return OK;
    },
    "noscript",
  ),
};

function exec({ client, redis }: Call): Reply {
  const { queue, isAborted, isOutdated, watched } = client;
  if (queue === null) throw new RedisError("ERR EXEC without MULTI");
  client.endTransaction();
  if (redis.isReplica && queue.some((words) => redis.commandOf(words).flags.includes("write")))
    throw new RedisError(
      "EXECABORT Transaction discarded because of: READONLY You can't write against a read only replica.",
    );
  if (isAborted) throw new RedisError("EXECABORT Transaction discarded because of previous errors.");
  const hasExpired = watched.some(({ database, key, wasExpired }) => !wasExpired && database.isExpired(key));
  if (isOutdated || hasExpired) return NO_ARRAY;
  return queue.map((words) =>
    orError(() => {
      const command = redis.commandOf(words);
      redis.checkAllowed(client, command, words[0]!); // A command has at least one word.
      return redis.run(client, command, words);
    }),
  );
}
