/** Two Redis servers and three Sentinels: their configuration, their health and the current primary. */
import * as fs from "node:fs";
import * as path from "node:path";
import type { LiveContext, LiveNode } from "../../../run/live/index.ts";
import { command, type Reply } from "./connection.ts";

export const SERVERS: readonly string[] = ["r1", "r2"];
export const SENTINELS: readonly string[] = ["s1", "s2", "s3"];
const PORT = 6379;
const GROUP = "main";
const TIMEOUT_US = 2_000_000;

export function ask({ addresses }: LiveContext, node: string, ...words: string[]): Promise<Reply> {
  return command(addresses[node]!, PORT, words, TIMEOUT_US); // every node has an address
}

/**
 * Writes the node's configuration file and returns its command line. An existing file is kept, because Redis records a
 * failover in it.
 */
export function start({ name, address, directory }: LiveNode, { addresses }: LiveContext): string[] {
  const isSentinel = SENTINELS.includes(name);
  const sentinel = [
    `sentinel monitor ${GROUP} ${addresses["r1"]} ${PORT} 2`,
    `sentinel known-replica ${GROUP} ${addresses["r2"]} ${PORT}`,
    `sentinel down-after-milliseconds ${GROUP} 1500`,
    `sentinel failover-timeout ${GROUP} 3000`,
  ];
  // Every write is on the disk before it is acknowledged, so only a failover can lose it.
  const server = ["appendonly yes", "appendfsync always", "repl-diskless-sync-delay 0"];
  if (name !== "r1") server.push(`replicaof ${addresses["r1"]} ${PORT}`);
  const lines = [`bind ${address}`, `port ${PORT}`, "protected-mode no", ...(isSentinel ? sentinel : server)];
  const file = path.join(directory, "redis.conf");
  if (!fs.existsSync(file)) fs.writeFileSync(file, `${lines.join("\n")}\n`);
  return [isSentinel ? "redis-sentinel" : "redis-server", file];
}

/** Returns the name of the server that this Sentinel reports as the primary. */
export async function primaryBy(context: LiveContext, sentinel: string): Promise<string> {
  const [address] = (await ask(context, sentinel, "SENTINEL", "get-master-addr-by-name", GROUP)) as readonly Reply[];
  const server = SERVERS.find((name) => context.addresses[name] === address);
  if (server === undefined) throw new Error(`${sentinel} names an unknown primary, ${address}`);
  return server;
}

/** Returns the server that a majority of Sentinels report as the primary, or an empty list if there is no majority. */
export async function primary(context: LiveContext): Promise<readonly string[]> {
  const votes = await Promise.all(SENTINELS.map((sentinel) => primaryBy(context, sentinel).catch(() => null)));
  return SERVERS.filter((server) => votes.filter((vote) => vote === server).length > SENTINELS.length / 2);
}

/**
 * True if a node is healthy. A Sentinel must know the other Sentinels and agree with the majority about the primary. A
 * server must have the role that the majority expects.
 */
export async function isHealthy({ name }: LiveNode, context: LiveContext): Promise<boolean> {
  const [expected] = await primary(context);
  if (SENTINELS.includes(name)) {
    const others = (await ask(context, name, "SENTINEL", "sentinels", GROUP)) as readonly Reply[];
    return others.length === SENTINELS.length - 1 && (await primaryBy(context, name)) === expected;
  }
  const [role, , , link] = (await ask(context, name, "ROLE")) as readonly Reply[];
  return name === expected ? role === "master" : link === "connected";
}
