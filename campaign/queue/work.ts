/**
 * A remote worker: takes runs from a campaign's queue and executes them in local processes, until the campaign ends.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { changedSources, type Sources } from "../../runtime/sources/sources.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import type { Pool, PoolOptions, PoolResult } from "../workers/pool.ts";
import type { Job } from "../workers/protocol.ts";
import { sourcesOf } from "../store/resume.ts";
import { errorText } from "./address.ts";
import {
  announced,
  type ChunkJob,
  type ChunkWorker,
  type Connection,
  explainJobError,
  explainReply,
  SHUTDOWN_MS_MAX,
  isPermanent,
  queueName,
  untilAborted,
} from "./connection.ts";
import {
  type Announcement,
  type ChunkResult,
  isSendable,
  type RemoteResult,
  readChunk,
  readDigests,
} from "./messages.ts";
import { isReply } from "./probe.ts";
import { Executor } from "../workers/executor.ts";

export type WorkOptions = {
  /** The number of local processes that execute runs. */
  readonly workers: number;
  readonly signal: AbortSignal;
  readonly notice: (message: string) => void;
};

const POLL_MS = 500;
/**
 * The duration of a worker's lock on a chunk. A worker that does not renew it is considered dead, and the chunk is
 * retried.
 */
const LOCK_MS = 10_000;
/**
 * Maximum number of times that a chunk is started. After that, it is assumed to kill its workers, and is not executed.
 */
const DEATHS_MAX = 3;

/**
 * Executes queued runs until a campaign ends or the signal is aborted. Throws UsageError if this machine's code differs
 * from the coordinator's, if Redis denies access, or if Redis holds invalid data.
 */
export async function work(connection: Connection, options: WorkOptions): Promise<void> {
  try {
    await untilAborted(followCampaigns(connection, options), options.signal);
  } catch (error) {
    throw explainReply(error, connection);
  }
}

async function followCampaigns(connection: Connection, options: WorkOptions): Promise<void> {
  const { signal, notice } = options;
  let hasWaited = false;
  while (!signal.aborted) {
    const campaign = await announced(connection.redis);
    if (campaign?.isDone === true) return;
    if (campaign !== null) {
      demandSame(campaign);
      notice(`working for campaign ${campaign.id}`);
      await workFor(campaign, connection, options);
    } else {
      if (!hasWaited) notice("waiting for a campaign --queue");
      hasWaited = true;
      await delay(POLL_MS);
    }
  }
}

function demandSame({ version, sources, files }: Announcement): void {
  if (version !== toolVersion())
    throw new UsageError(`The campaign uses seedbed ${version}, and this worker has ${toolVersion()}.`);
  const changed = changedSources(sources, ownSources(files));
  if (changed.length > 0)
    throw new UsageError(
      `This machine's sources differ from the campaign's: ${changed.slice(0, 10).map(quoted).join(", ")}. Their results cannot be combined.`,
    );
}

function ownSources(files: readonly string[]): Sources {
  const missing = files.find((file) => !fs.existsSync(file) || !fs.statSync(file).isFile());
  if (missing === undefined) return sourcesOf(files.map((file) => path.resolve(file)));
  throw new UsageError(
    `The campaign needs the file ${quoted(missing)}, which is not here. Start the worker in a copy of the coordinator's working folder.`,
  );
}

/** Executes a campaign's chunks until that campaign ends, or another campaign replaces it. */
async function workFor(campaign: Announcement, connection: Connection, options: WorkOptions): Promise<void> {
  const chunks = new Chunks(campaign, options.workers);
  const end = new AbortController();
  const execute = async (job: ChunkJob): Promise<unknown> => {
    try {
      return await chunks.execute(job);
    } catch (error) {
      // Stop taking chunks after an error. The coordinator enqueues the failed chunk again.
      await worker.pause(true);
      throw error;
    }
  };
  const worker: ChunkWorker = new connection.bullmq.Worker(queueName(campaign.id), execute, {
    ...connection.queueOptions,
    lockDuration: LOCK_MS,
    stalledInterval: LOCK_MS / 2,
    // Disable BullMQ's own limit on retries after a worker's death, because DEATHS_MAX applies instead.
    maxStalledCount: Number.MAX_SAFE_INTEGER,
    drainDelay: 1,
  });
  const failure = firstFailure(worker, connection, options.notice);
  try {
    await untilAborted(Promise.race([failure, waitForEnd(campaign.id, connection.redis, end.signal)]), options.signal);
  } finally {
    end.abort();
    chunks.close();
    await untilAborted(worker.close(true), AbortSignal.timeout(SHUTDOWN_MS_MAX));
  }
}

/** Rejects when a chunk fails, or on an error that a retry will not fix. BullMQ retries after other errors. */
function firstFailure(worker: ChunkWorker, { address }: Connection, notice: WorkOptions["notice"]): Promise<never> {
  let lastText = "";
  return new Promise((_resolve, reject) => {
    worker.on("failed", (_job, error) => reject(error));
    worker.on("error", (error) => {
      if (isPermanent(error) || error instanceof SyntaxError) return reject(explainJobError(error));
      const text = isReply(error) ? errorText(error, address) : lastText;
      if (text !== lastText) notice(`Redis refuses: ${text}; trying again`);
      lastText = text;
    });
  });
}

async function waitForEnd(id: string, redis: Connection["redis"], signal: AbortSignal): Promise<void> {
  for (;;) {
    await delay(POLL_MS, undefined, { signal });
    const now = await announced(redis);
    // Keep waiting if there is no announcement. Redis lost it, and the coordinator will renew it, or the coordinator
    // was killed, and another will take over.
    if (now !== null && (now.isDone || now.id !== id)) return;
  }
}

class Chunks {
  readonly #campaign: Announcement;
  readonly #pool: Pool;
  #onResult: PoolOptions["onResult"] = () => {};

  constructor(campaign: Announcement, workers: number) {
    this.#campaign = campaign;
    const onResult = (job: Job, result: PoolResult): void => this.#onResult(job, result);
    this.#pool = new Executor({ runMsMax: campaign.runMsMax }).open({ workers }, onResult);
  }

  /**
   * Executes the runs of a chunk. Each digest is saved in the job's progress, so that it can be compared with the next
   * worker's if this one dies. Throws UsageError for an invalid chunk, or for runs with guests if the coordinator has
   * another Node version.
   */
  async execute(chunk: ChunkJob): Promise<ChunkResult> {
    const { files, node } = this.#campaign;
    const { jobs } = readChunk(chunk.data, files);
    const earlier = readDigests(chunk.progress);
    const results: RemoteResult[] = [];
    if (chunk.attemptsStarted > DEATHS_MAX) return { results, isDeadly: true, earlier };
    let digests = earlier;
    let refusal: UsageError | null = null;
    this.#onResult = (job, found) => {
      // Check the Node version after the run. Only then is it known whether there are guests, since any program may
      // boot one.
      if (node !== process.versions.node && hasGuests(found)) {
        refusal = otherNode(job, node);
        return this.close();
      }
      const result = withoutDetails(job, found);
      results.push(result);
      if (result.type !== "done") return;
      digests = { [result.id]: result.summary.digest, ...digests };
      // Ignore a failed update, because the coordinator enqueues a lost chunk again anyway.
      chunk.updateProgress(digests).catch(() => {});
    };
    await this.#pool.run(jobs.map(localJob));
    if (refusal !== null) throw refusal;
    return { results, isDeadly: false, earlier };
  }

  close(): void {
    this.#pool.close();
  }
}

function hasGuests(result: PoolResult): boolean {
  return result.type === "done" && result.summary.programs !== undefined;
}

function otherNode({ scenario }: Job, node: string): UsageError {
  return new UsageError(
    `The scenario ${quoted(scenario.name)} has guests, whose digests depend on the exact version of Node. The campaign runs on Node ${node}, and this worker on ${process.versions.node}. Start the worker with Node ${node}.`,
  );
}

function localJob(job: Job): Job {
  const { file } = job.scenario;
  return file === null ? job : { ...job, scenario: { ...job.scenario, file: path.resolve(file) } };
}

function withoutDetails({ id }: Job, result: PoolResult): RemoteResult {
  const { details: _details, ...rest } = { details: null, ...result, id };
  return isSendable(rest) ? rest : { type: "oversize", id };
}
