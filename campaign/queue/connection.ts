/**
 * The queue that a campaign hands its runs out by: BullMQ on Redis. Both packages are optional and loaded when a queue
 * is named.
 *
 * What stands in Redis is work, never the record: the coordinator keeps what it waits for, and hands it out again where
 * Redis has lost it.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Job as QueuedJob, Queue, Worker } from "bullmq";
import type { Redis } from "ioredis";
import { UsageError } from "../../runtime/command/errors.ts";
import { importPackage, requirePackages } from "../../runtime/packages/packages.ts";
import { type Address, errorText, parseAddress } from "./address.ts";
import { type Announcement, invalidData, readAnnouncement, readCampaignId } from "./messages.ts";
import { isLoading, isReply, probe } from "./probe.ts";

/** Data and results are `unknown` until messages.ts has validated them. */
export type ChunkQueue = Queue<unknown, unknown>;
export type ChunkJob = QueuedJob<unknown, unknown>;
export type ChunkWorker = Worker<unknown, unknown>;

export type Connection = {
  readonly redis: Redis;
  readonly bullmq: typeof import("bullmq");
  readonly address: Address;
  /** For every queue and worker of BullMQ. Its version check needs INFO. */
  readonly queueOptions: { readonly connection: Redis; readonly skipVersionCheck: boolean };
};

/** One campaign at a time has this Redis (another one: `redis://host/1`). */
const KEY = "seedbed:campaign";
/** The campaign whose queue may still be there. */
const LAST = "seedbed:last";
/** A worker that starts this soon after the end of a campaign came too late for it; a later one waits for the next. */
const DONE_SECONDS = 30;
/** A coordinator that has said nothing for so long is dead. */
export const ALIVE_SECONDS = 10;

const PROBE_MS = 5_000;
/** Who starts while Redis restarts waits for so long; after that the address is taken for a wrong one. */
const RESTART_MS = 10_000;
const RETRY_MS = 250;
/** How long Redis is waited for at the end: it may be gone. */
export const FAREWELL_MS = 3_000;

/** For `reconnectOnError` of ioredis: reconnect, and send the command again. */
const RESEND = 2;

/** Throws UsageError for an invalid address, missing packages, and a server that is unreachable or unsuitable. */
export async function connect(url: string, notice: (message: string) => void): Promise<Connection> {
  const address = parseAddress(url);
  const { bullmq, Redis } = await packages();
  const once = { lazyConnect: true, enableReadyCheck: false, commandTimeout: PROBE_MS, retryStrategy: () => null };
  const hasInfo = await waitForServer(() => new Redis(address.url, once), address, notice);
  if (!hasInfo) notice(`${address.shown} denies INFO, so its maxmemory-policy is unknown; it must be noeviction`);
  let isWaitingForData = false;
  const redis = new Redis(address.url, {
    maxRetriesPerRequest: null,
    enableReadyCheck: hasInfo,
    // Without the ready check, commands reach a server that is still loading its data.
    reconnectOnError: (error) => {
      isWaitingForData = isLoading(error);
      return isWaitingForData ? RESEND : false;
    },
  });
  // It connects again by itself, for as long as that takes.
  redis.on("error", () => {});
  const onGone = (): void => {
    if (!isWaitingForData) notice(`${address.shown} is disconnected; waiting for it to come back`);
    isWaitingForData = false;
  };
  redis.on("ready", () => redis.once("reconnecting", onGone));
  return { redis, bullmq, address, queueOptions: { connection: redis, skipVersionCheck: !hasInfo } };
}

/** Returns whether the server allows INFO. */
async function waitForServer(
  newClient: () => Redis,
  address: Address,
  notice: (message: string) => void,
): Promise<boolean> {
  const endMs = performance.now() + RESTART_MS;
  for (let attempt = 0; ; attempt++) {
    const result = await probe(newClient(), address, [KEY, LAST]);
    if ("hasInfo" in result) return result.hasInfo;
    if (performance.now() >= endMs)
      throw new UsageError(`--queue: ${address.shown} cannot be reached: ${errorText(result.failure, address)}`);
    if (attempt === 0) notice(`${address.shown} does not respond; trying again for ${RESTART_MS / 1_000} s`);
    await delay(RETRY_MS);
  }
}

/** Turns an error reply of Redis into a UsageError that ends with `next`. Other errors stay as they are. */
export function explainReply(error: unknown, { address }: Connection, next: string = ""): unknown {
  return isReply(error) ? new UsageError(`--queue: Redis refuses: ${errorText(error, address)}${next}`) : error;
}

/** BullMQ parses the fields of a job without catching errors. */
export function explainJobError(error: unknown): unknown {
  return error instanceof SyntaxError ? invalidData("a job", "not JSON") : error;
}

/** A reply that a retry will not change: access is denied, or a key belongs to another application. */
export function isPermanent(error: unknown): boolean {
  return isReply(error) && /NOPERM|NOAUTH|WRONGPASS|WRONGTYPE|unknown command|executing the script/.test(error.message);
}

async function packages(): Promise<Pick<Connection, "bullmq"> & { readonly Redis: typeof Redis }> {
  const [queue, client] = requirePackages("--queue", ["bullmq", "ioredis"]);
  const bullmq = await importPackage<typeof import("bullmq")>(queue!);
  const { default: ioredis } = await importPackage<{ readonly default: { readonly default: typeof Redis } }>(client!);
  // Early releases of ioredis 5 have no export named Redis.
  return { bullmq, Redis: ioredis.default };
}

export function queueName(id: string): string {
  return `seedbed-${id}`;
}

export async function announced(redis: Redis): Promise<Announcement | null> {
  const text = await redis.get(KEY);
  return text === null ? null : readAnnouncement(text, KEY);
}

export async function announce(redis: Redis, campaign: Announcement): Promise<void> {
  await redis.set(KEY, JSON.stringify(campaign), "EX", campaign.isDone ? DONE_SECONDS : ALIVE_SECONDS);
}

/** In one step, so that of two coordinators that start together one loses. */
const CLAIM = `
  local other = redis.call("GET", KEYS[1])
  if other and not cjson.decode(other).isDone then return 0 end
  redis.call("SET", KEYS[1], ARGV[1], "EX", ARGV[2])
  return 1`;

/** Announces a campaign, unless another one is on. Throws UsageError, and writes nothing, where a key is not ours. */
export async function claim(redis: Redis, campaign: Announcement): Promise<boolean> {
  await announced(redis);
  await lastCampaign(redis);
  return (await redis.eval(CLAIM, 1, KEY, JSON.stringify(campaign), ALIVE_SECONDS)) === 1;
}

/** Settles with `work`, or when the signal fires: commands wait forever for a Redis that is gone. */
export function untilAborted(work: Promise<unknown>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (): void => resolve();
    if (signal.aborted) end();
    signal.addEventListener("abort", end);
    void work.then(end, reject).finally(() => signal.removeEventListener("abort", end));
  });
}

async function lastCampaign(redis: Redis): Promise<string | null> {
  const text = await redis.get(LAST);
  return text === null ? null : readCampaignId(text, LAST);
}

/** After `claim`: notes whose queue it is now, and returns whose it was. */
export async function takeOver(redis: Redis, id: string): Promise<string | null> {
  const last = await lastCampaign(redis);
  await redis.set(LAST, id);
  return last;
}
