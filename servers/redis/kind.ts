/** The server kind for Seedbed's Redis emulator (docs/servers/guests-redis.md). */
import { redisServer } from "../../runtime/guests/emulators.ts";
import { guest } from "../../runtime/guests/guest.ts";
import type { ServerKind, Variables } from "../kind.ts";
import { isRedis } from "./decoder.ts";
import { askRedis } from "./query.ts";
import { STANDALONE } from "./standalone.ts";
import { RedisStore } from "./store.ts";

/**
 * The emulator's default flags. They make acknowledged writes survive a crash, so that a failure is due to the
 * application and not to the configuration of Redis.
 */
const FLAGS = Object.entries({
  appendonly: "yes",
  appendfsync: "always",
  "aof-load-corrupt-tail-max-size": "1000000",
  "any-login": "yes",
  "log-expiries": "yes",
}).flatMap(([name, value]) => [`--${name}`, value]);

/** The flags that give the Redis server a replica and a Sentinel. */
export const REPLICATED: readonly string[] = ["--replicated", "yes"];
const NODE_PORTS = [6380, 6381];
/**
 * The usual ports of three Sentinels on one machine. The emulator listens on the first, and the others are routed to
 * it.
 */
export const SENTINEL_PORTS: readonly number[] = [26_379, 26_380, 26_381];

export const REDIS: ServerKind = {
  title: "Redis",
  port: 6379,
  portFor: (port, { argv = [] }) => {
    if (!argv.includes(REPLICATED[0]!)) return 6379;
    return SENTINEL_PORTS.includes(port) ? SENTINEL_PORTS[0]! : NODE_PORTS.includes(port) ? port : 6379;
  },
  host: "redis",
  detection: {
    recognizes: isRedis,
    ports: [6379],
    flagsFor: ({ port }) => (SENTINEL_PORTS.includes(port) ? REPLICATED : []),
  },
  urls: { redis: "redis://localhost" },
  program: ({ definition: { argv = [] } }) => guest(redisServer, { argv: [...FLAGS, ...argv] }),
  standalone: STANDALONE,
  store: (context, server) => new RedisStore(context, server),
  query: {
    field: "redis",
    run: async (host, { address, environments }, { redis, database = databaseOf(environments) }) => {
      const answer = await askRedis(host, address, redis!, database);
      if ("error" in answer) return answer;
      return { reply: answer.reply, seen: [answer.reply].flat().filter((value) => value !== null).length };
    },
  },
  example: '{ name: "queue is empty", redis: ["LLEN", "queue"], holds: ({ reply }) => reply === 0 }',
};

/**
 * Returns the database number in the first Redis URL of the programs' environments: from its path, else from its `db`
 * parameter, else 0.
 */
function databaseOf(environments: readonly Variables[]): number {
  const url = environments.flatMap((env) => Object.values(env)).find((value) => /^rediss?:\/\//.test(value)) ?? "";
  return Number((/\/\/[^/]*\/(\d+)(?:\?|$)/.exec(url) ?? /[?&]db=(\d+)/.exec(url))?.[1] ?? 0);
}
