/**
 * Distributes the runs of a campaign to workers on other machines, and collects their results.
 *
 * The coordinator polls the queue for each chunk (batch of runs) that it waits for. A chunk that is missing, because
 * Redis restarted and lost data, is enqueued again, and a chunk's results count only once. A run that did not pass is
 * also executed locally. Its details then need not pass through Redis, and the two executions can be compared.
 */
import { randomBytes } from "node:crypto";
import * as path from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { UsageError } from "../../runtime/command/errors.ts";
import { portable } from "../../runtime/sources/sources.ts";
import type { StopReason } from "../summary/campaign-report.ts";
import { Executor, type Elsewhere, type RemoteListener, type Task } from "../workers/executor.ts";
import type { Job, RunSummary } from "../workers/protocol.ts";
import {
  ALIVE_SECONDS,
  announce,
  type ChunkQueue,
  claim,
  type Connection,
  explainJobError,
  explainReply,
  SHUTDOWN_MS_MAX,
  isPermanent,
  queueName,
  takeOver,
  untilAborted,
} from "./connection.ts";
import { GuestVersions } from "./guest-versions.ts";
import { type Announcement, type ChunkResult, readChunkResult } from "./messages.ts";

/** Number of runs in one queue job. That is a few seconds of work, so little is lost if a worker dies. */
const CHUNK_RUNS = 16;
/**
 * Maximum number of outstanding chunks. It keeps that many workers busy, and easily fits in Redis and in this process.
 */
const CHUNKS_MAX = 256;
const POLL_MS = 250;
const HEARTBEAT_MS = 1_000;
/** If no result has arrived after this long, a notice reminds the user to start workers. */
const SILENCE_MS = 10_000;

export type CoordinatorOptions = {
  /** The number of local worker processes, which re-execute failed runs to get their details. */
  readonly workers: number;
  readonly notice: (message: string) => void;
};

/** A run to execute locally, with the summary that a remote worker reported for it, if any. */
type Open = Task & { readonly remote?: RunSummary };

export class Coordinator implements Elsewhere {
  readonly #connection: Connection;
  readonly #campaign: Announcement;
  readonly #queue: ChunkQueue;
  readonly #options: CoordinatorOptions;
  readonly #executor: Executor;
  /** The chunks that were enqueued and have no result yet, by job id. */
  readonly #waiting: Map<string, readonly Task[]> = new Map();
  readonly #stop: AbortController = new AbortController();
  readonly #open: Set<Open> = new Set();
  readonly #guests: GuestVersions = new GuestVersions();
  /**
   * The permanent error with which Redis rejected the heartbeat, or null. Without the heartbeat, workers cannot find
   * the campaign.
   */
  #refusal: unknown = null;
  #completing: Promise<void> = Promise.resolve();
  #isClosed = false;
  #next = 0;
  /** Periodically renews the campaign's announcement, which expires, and which Redis may lose in a restart. */
  readonly #heartbeat: NodeJS.Timeout;

  private constructor(connection: Connection, campaign: Announcement, options: CoordinatorOptions) {
    this.#connection = connection;
    this.#campaign = campaign;
    this.#options = options;
    this.#executor = new Executor({ runMsMax: campaign.runMsMax });
    this.#queue = new connection.bullmq.Queue(queueName(campaign.id), connection.queueOptions);
    // Ignore connection errors, because the client reconnects by itself.
    this.#queue.on("error", () => {});
    const onError = (error: unknown): void => {
      if (isPermanent(error)) this.#refusal = error;
    };
    this.#heartbeat = setInterval(() => void announce(connection.redis, campaign).catch(onError), HEARTBEAT_MS);
  }

  /**
   * Announces a campaign and returns its coordinator. Any queue left by a killed coordinator is deleted, so its runs
   * are executed again. Throws UsageError if another campaign is using the queue, or if Redis rejects a command.
   */
  static async start(
    connection: Connection,
    campaign: Omit<Announcement, "id" | "isDone" | "node">,
    options: CoordinatorOptions,
  ): Promise<Coordinator> {
    const { redis, bullmq, queueOptions } = connection;
    const named = { ...campaign, id: randomBytes(6).toString("hex"), isDone: false, node: process.versions.node };
    try {
      await waitForOthers(redis, named);
      const last = await takeOver(redis, named.id);
      if (last !== null) await new bullmq.Queue(queueName(last), queueOptions).obliterate({ force: true });
    } catch (error) {
      throw explainReply(error, connection);
    }
    return new Coordinator(connection, named, options);
  }

  async run(tasks: Iterable<Task>, listener: RemoteListener): Promise<void> {
    const hint = "no result yet: the runs wait for seedbed work --queue, with the same address";
    const silence = setTimeout(() => this.#options.notice(hint), SILENCE_MS);
    const onResult: RemoteListener["onResult"] = (task, result) => {
      clearTimeout(silence);
      listener.onResult(task, result);
    };
    try {
      await untilAborted(this.#exchange(tasks[Symbol.iterator](), { ...listener, onResult }), this.#stop.signal);
      // A stop must not lose a failure that a worker has reported, but thousands of runs may be open. So one run is
      // still executed for each outcome.
      await this.#completing;
      await this.#complete(
        new Map([...this.#open].reverse().map((task) => [outcomeOf(task), task])).values(),
        listener,
      );
    } catch (error) {
      throw explainReply(error, this.#connection, "\nResults so far are kept for --resume.");
    } finally {
      clearTimeout(silence);
    }
  }

  get #isStopped(): boolean {
    return this.#stop.signal.aborted;
  }

  async #exchange(source: Iterator<Task>, listener: RemoteListener): Promise<void> {
    for (;;) {
      while (!this.#isStopped && this.#waiting.size < CHUNKS_MAX) {
        const chunk = take(source, CHUNK_RUNS);
        if (chunk.length === 0) break;
        await this.#enqueue(chunk);
      }
      if (this.#waiting.size === 0 || this.#isStopped) return;
      await delay(POLL_MS);
      if (this.#refusal !== null) throw this.#refusal;
      for (const [id, chunk] of this.#waiting) {
        if (this.#isStopped) return;
        const answer = await this.#resultOf(id, chunk);
        if (answer !== null) await this.#take(chunk, answer, listener);
      }
      if (this.#isStopped) return;
      this.#completing = this.#complete(this.#open, listener);
      await this.#completing;
    }
  }

  async #complete(tasks: Iterable<Open>, listener: RemoteListener): Promise<void> {
    await this.#executor.run(this.#options.workers, [...tasks], (task, result) => {
      this.#open.delete(task);
      if (result.type === "done") {
        this.#guests.confirm(result.summary, task.remote);
        compare(task, task.remote?.digest, result.summary.digest, listener);
      }
      listener.onResult(task, result);
    });
  }

  stop(reason: StopReason): void {
    if (!this.#isStopped) this.#executor.dropWaiting();
    this.#stop.abort();
    if (reason === "interrupted" || reason === "failures") this.#executor.close();
  }

  /** Announces that the campaign is done, so that the workers exit. Then deletes the queue and disconnects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    clearInterval(this.#heartbeat);
    this.stop("interrupted");
    // Ignore errors. All results are already stored, so an unreachable or full Redis changes no verdict.
    await untilAborted(this.#clear(), AbortSignal.timeout(SHUTDOWN_MS_MAX)).catch(() => {});
    this.#connection.redis.disconnect();
  }

  async #clear(): Promise<void> {
    await announce(this.#connection.redis, { ...this.#campaign, isDone: true });
    await this.#queue.obliterate({ force: true });
    await this.#queue.close();
  }

  async #enqueue(tasks: readonly Task[]): Promise<void> {
    const id = `chunk-${this.#next++}`;
    this.#waiting.set(id, tasks);
    await this.#add(id, tasks);
  }

  async #add(id: string, tasks: readonly Task[]): Promise<void> {
    await this.#queue.add("chunk", { jobs: tasks.map(({ job }) => portableJob(job)) }, { jobId: id });
  }

  /** Returns the result of a chunk, or null if it has none yet. A chunk that was lost or failed is enqueued again. */
  async #resultOf(id: string, chunk: readonly Task[]): Promise<ChunkResult | null> {
    const job = await this.#queue.getJob(id).catch((error: unknown) => Promise.reject(explainJobError(error)));
    if (job !== undefined && job.finishedOn === undefined) return null;
    const value = job?.returnvalue ?? null;
    const jobs = chunk.map((task) => task.job);
    const answer = value === null ? null : readChunkResult(value, jobs);
    await job?.remove();
    if (answer === null) await this.#add(id, chunk);
    else this.#waiting.delete(id);
    return answer;
  }

  async #take(
    chunk: readonly Task[],
    { results, isDeadly, earlier }: ChunkResult,
    listener: RemoteListener,
  ): Promise<void> {
    if (this.#isStopped) return;
    const unanswered: Task[] = [];
    for (const task of chunk) {
      const found = results.find(({ id }) => id === task.job.id);
      if (found?.type === "done") compare(task, earlier[found.id], found.summary.digest, listener);
      if (isDeadly && chunk.length === 1) listener.onDeadly(task);
      else if (found === undefined) unanswered.push(task);
      else if (found.type === "oversize") this.#open.add(task);
      else if (found.type !== "done") listener.onResult(task, found);
      else if (found.summary.verdict === "held" && this.#guests.areConfirmed(found.summary))
        listener.onResult(task, { ...found, details: null });
      else this.#open.add({ ...task, remote: found.summary });
    }
    // Enqueue each run without a result on its own, to separate a run that kills its worker from those that never
    // started.
    for (const task of unanswered) await this.#enqueue([task]);
  }
}

/**
 * Waits until this campaign can claim the queue. A campaign whose coordinator was just killed still seems to be running
 * until its announcement expires.
 */
async function waitForOthers(redis: Connection["redis"], campaign: Announcement): Promise<void> {
  const endMs = performance.now() + (ALIVE_SECONDS + 2) * 1_000;
  while (!(await claim(redis, campaign))) {
    if (performance.now() > endMs) {
      throw new UsageError(
        "--queue: another campaign is using this queue. Wait for it to finish, or use another database: redis://host/1",
      );
    }
    await delay(POLL_MS);
  }
}

/** Reports nondeterminism if two digests of a run differ. `first` is undefined if the run was not executed before. */
function compare(task: Task, first: string | null | undefined, second: string | null, listener: RemoteListener): void {
  if (first === undefined || first === second) return;
  listener.onDiverged(task, `A worker reported digest ${first}, and the next execution produced ${second}.`);
}

/** Returns a key that is equal for runs of one scenario in which a worker found the same properties not to hold. */
function outcomeOf({ job, remote }: Open): string {
  const properties = remote?.properties.flatMap(({ name, verdict }) => (verdict === "valid" ? [] : [name, verdict]));
  return JSON.stringify([job.scenario.name, properties ?? job.id]);
}

/** Makes a job's scenario path relative, because a remote worker resolves it against its own working folder. */
function portableJob(job: Job): Job {
  const { file } = job.scenario;
  if (file === null) return job;
  return { ...job, scenario: { ...job.scenario, file: portable(path.relative(process.cwd(), file)) } };
}

function take<T>(source: Iterator<T>, count: number): T[] {
  const taken: T[] = [];
  while (taken.length < count) {
    const next = source.next();
    if (next.done === true) break;
    taken.push(next.value);
  }
  return taken;
}
