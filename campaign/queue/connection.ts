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
import { UsageError } from "../../runtime/errors.ts";
import type { FromRunner, Job } from "../protocol.ts";
import type { Sources } from "../../runtime/sources.ts";

/** Runs that a worker takes at once. */
export type Chunk = { readonly jobs: readonly Job[] };

/** A run as it comes back: without its history and trace, which the coordinator records itself. */
export type RemoteResult =
  | Omit<Extract<FromRunner, { type: "done" }>, "details">
  | Extract<FromRunner, { type: "error" }>
  /** Too large for Redis: the coordinator executes the run itself. */
  | { readonly type: "oversize"; readonly id: number }
  | {
      readonly type: "killed";
      readonly id: number;
      readonly reason: "killed: time" | "killed: memory" | "killed: crash";
    };

/** `isDeadly`: workers have died of the chunk, and it was not begun once more. */
export type ChunkResult = {
  readonly results: readonly RemoteResult[];
  readonly isDeadly: boolean;
  /** What workers had found that died before the end of the chunk. */
  readonly earlier: Digests;
};

/** By the id of the job. */
export type Digests = { readonly [id: number]: string | null };

/** What workers know of the campaign before they take anything. */
export type Announcement = {
  readonly id: string;
  /** Every result is in the store: workers may go. */
  readonly isDone: boolean;
  readonly version: string;
  /** Hashes of the tool and of the user's files, which a worker must have as they are. */
  readonly sources: Sources;
  readonly files: readonly string[];
  /** A run that takes longer is killed. */
  readonly runMsMax: number;
};

export type ChunkQueue = Queue<Chunk, ChunkResult>;
export type ChunkJob = QueuedJob<Chunk, ChunkResult>;
export type ChunkWorker = Worker<Chunk, ChunkResult>;

export type Connection = {
  readonly redis: Redis;
  readonly bullmq: typeof import("bullmq");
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

/** Throws UsageError where packages are missing, nobody answers, or Redis may forget work when its memory is full. */
export async function connect(url: string, notice: (message: string) => void): Promise<Connection> {
  const { bullmq, Redis } = await packages();
  const shown = url.replace(/\/\/.*@/, "//");
  if (!/^rediss?:\/\//.test(url) || !URL.canParse(url))
    throw new UsageError(`--queue: expected redis://host:port, found ${JSON.stringify(shown)}.`);
  const endMs = performance.now() + RESTART_MS;
  for (let attempt = 0; ; attempt++) {
    const failure = await probe(
      new Redis(url, { lazyConnect: true, commandTimeout: PROBE_MS, retryStrategy: () => null }),
      shown,
    );
    if (failure === null) break;
    // What Redis itself has refused (a password, a database) it will refuse again.
    if (failure.name === "ReplyError" || performance.now() >= endMs)
      throw new UsageError(`--queue: ${shown} cannot be reached: ${failure.message}`);
    if (attempt === 0) notice(`${shown} does not answer; trying again for ${RESTART_MS / 1_000} s`);
    await delay(RETRY_MS);
  }
  const redis = new Redis(url, { maxRetriesPerRequest: null });
  // It connects again by itself, for as long as that takes.
  redis.on("error", () => {});
  redis.on("ready", () => redis.once("reconnecting", () => notice(`${shown} is gone; waiting for it to come back`)));
  return { redis, bullmq };
}

/** Null: it answers. Throws UsageError where it may forget work. */
async function probe(redis: Redis, shown: string): Promise<Error | null> {
  // `connect` itself only says that the connection is closed, and nothing of a database that does not exist.
  let failure: Error | null = null;
  redis.on("error", (error) => {
    failure = error;
  });
  let memory: string;
  try {
    await redis.connect();
    memory = await redis.info("memory");
  } catch (error) {
    return failure ?? (error as Error);
  } finally {
    redis.disconnect();
  }
  const policy = /maxmemory_policy:(\S+)/.exec(memory)?.[1] ?? "noeviction";
  if (policy === "noeviction") return failure;
  throw new UsageError(
    `--queue: ${shown} drops keys when its memory is full (maxmemory-policy ${policy}), and runs would be lost. Set it to noeviction.`,
  );
}

async function packages(): Promise<Pick<Connection, "bullmq"> & { readonly Redis: typeof Redis }> {
  try {
    const [bullmq, { Redis }] = await Promise.all([import("bullmq"), import("ioredis")]);
    return { bullmq, Redis };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw error;
    throw new UsageError("--queue needs two packages that are not installed: npm install bullmq ioredis");
  }
}

export function queueName(id: string): string {
  return `seedbed-${id}`;
}

export async function announced(redis: Redis): Promise<Announcement | null> {
  const text = await redis.get(KEY);
  return text === null ? null : (JSON.parse(text) as Announcement);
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

/** Announces a campaign, unless another one is on. */
export async function claim(redis: Redis, campaign: Announcement): Promise<boolean> {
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

/** Notes whose queue it is now, and returns whose it was. */
export function takeOver(redis: Redis, id: string): Promise<string | null> {
  return redis.getset(LAST, id);
}
