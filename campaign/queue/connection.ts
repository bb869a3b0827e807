/**
 * Connects to the queue through which a campaign distributes its runs: BullMQ on Redis. Both packages are optional, and
 * are loaded only when `--queue` is given.
 *
 * Redis holds only pending work, and is never the source of truth. The coordinator remembers which runs it waits for,
 * and enqueues them again if Redis has lost them.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Job as QueuedJob, Queue, Worker } from "bullmq";
import type { Redis } from "ioredis";
import { UsageError } from "../../runtime/command/errors.ts";
import { importPackage, requirePackages } from "../../runtime/packages/packages.ts";
import { type Address, errorText, parseAddress } from "./address.ts";
import { type Announcement, invalidData, readAnnouncement, readCampaignId } from "./messages.ts";
import { isLoading, isReply, probe } from "./probe.ts";

/**
 * The BullMQ queue of chunks (batches of runs). Job data and results are `unknown` until messages.ts has validated
 * them.
 */
export type ChunkQueue = Queue<unknown, unknown>;
export type ChunkJob = QueuedJob<unknown, unknown>;
export type ChunkWorker = Worker<unknown, unknown>;

export type Connection = {
  readonly redis: Redis;
  readonly bullmq: typeof import("bullmq");
  readonly address: Address;
  /**
   * The options for every BullMQ queue and worker. The version check is skipped if Redis denies INFO, which it needs.
   */
  readonly queueOptions: { readonly connection: Redis; readonly skipVersionCheck: boolean };
};

/**
 * The Redis key that announces the current campaign. A database serves one campaign at a time, so a second campaign
 * needs another database, such as `redis://host/1`.
 */
const KEY = "seedbed:campaign";
/** The Redis key with the id of the previous campaign, whose queue may still need to be deleted. */
const LAST = "seedbed:last";
/**
 * How long a finished campaign stays announced. A worker that starts within this time exits, and a later worker waits
 * for the next campaign.
 */
const DONE_SECONDS = 30;
/**
 * The expiry of a running campaign's announcement. A coordinator that sends no heartbeat for this long is considered
 * dead.
 */
export const ALIVE_SECONDS = 10;

const PROBE_MS = 5_000;
/**
 * How long to retry the first connection, in case Redis is restarting. After that, the address is assumed to be wrong.
 */
const RESTART_MS = 10_000;
const RETRY_MS = 250;
/** How long to wait for Redis during shutdown, since it may be unreachable. */
export const SHUTDOWN_MS_MAX = 3_000;

/** The return value of ioredis's `reconnectOnError` that means: reconnect, and resend the command. */
const RESEND = 2;

/**
 * Connects to Redis. Throws UsageError for an invalid address, missing packages, or an unreachable or unsuitable
 * server.
 */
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
    // Resend commands that get a LOADING error. Without the ready check, they can reach a server that is still loading
    // its data.
    reconnectOnError: (error) => {
      isWaitingForData = isLoading(error);
      return isWaitingForData ? RESEND : false;
    },
  });
  // Ignore connection errors, because ioredis keeps reconnecting by itself.
  redis.on("error", () => {});
  const onGone = (): void => {
    if (!isWaitingForData) notice(`${address.shown} is disconnected; waiting for it to come back`);
    isWaitingForData = false;
  };
  redis.on("ready", () => redis.once("reconnecting", onGone));
  return { redis, bullmq, address, queueOptions: { connection: redis, skipVersionCheck: !hasInfo } };
}

/** Probes Redis until it responds, and returns whether it allows INFO. Throws UsageError after RESTART_MS. */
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

/**
 * Converts an error reply from Redis to a UsageError whose message ends with `next`. Returns other errors unchanged.
 */
export function explainReply(error: unknown, { address }: Connection, next: string = ""): unknown {
  return isReply(error) ? new UsageError(`--queue: Redis refuses: ${errorText(error, address)}${next}`) : error;
}

/**
 * Converts a SyntaxError, which BullMQ throws if a job's fields are not JSON, to a UsageError. Returns other errors
 * unchanged.
 */
export function explainJobError(error: unknown): unknown {
  return error instanceof SyntaxError ? invalidData("a job", "not JSON") : error;
}

/**
 * Returns true for a Redis error that a retry will not fix: access is denied, or a key belongs to another application.
 */
export function isPermanent(error: unknown): boolean {
  return isReply(error) && /NOPERM|NOAUTH|WRONGPASS|WRONGTYPE|unknown command|executing the script/.test(error.message);
}

async function packages(): Promise<Pick<Connection, "bullmq"> & { readonly Redis: typeof Redis }> {
  const [queue, client] = requirePackages("--queue", ["bullmq", "ioredis"]);
  const bullmq = await importPackage<typeof import("bullmq")>(queue!);
  const { default: ioredis } = await importPackage<{ readonly default: { readonly default: typeof Redis } }>(client!);
  // Use the default export, because early releases of ioredis 5 have no export named Redis.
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

/**
 * A Lua script that announces a campaign unless another is running. It is atomic, so only one of two coordinators wins.
 */
const CLAIM = `
  local other = redis.call("GET", KEYS[1])
  if other and not cjson.decode(other).isDone then return 0 end
  redis.call("SET", KEYS[1], ARGV[1], "EX", ARGV[2])
  return 1`;

/**
 * Announces a campaign, and returns false if another is still running. Throws UsageError, without writing anything, if
 * Seedbed's keys hold foreign data.
 */
export async function claim(redis: Redis, campaign: Announcement): Promise<boolean> {
  await announced(redis);
  await lastCampaign(redis);
  return (await redis.eval(CLAIM, 1, KEY, JSON.stringify(campaign), ALIVE_SECONDS)) === 1;
}

/**
 * Waits until `work` settles or the signal is aborted. This is needed because commands wait forever if Redis is down.
 */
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

/** Records `id` as the latest campaign, and returns the id of the previous campaign, or null. Call it after `claim`. */
export async function takeOver(redis: Redis, id: string): Promise<string | null> {
  const last = await lastCampaign(redis);
  await redis.set(LAST, id);
  return last;
}
