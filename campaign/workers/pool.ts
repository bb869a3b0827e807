/**
 * A pool of monitored worker processes (runners). A runner that exceeds its limit of time or memory is killed. Its
 * current run is reported as killed, and its other jobs continue in a new process.
 */
import { EPISODES_TIME_FACTOR } from "../../run/episodes/episodes.ts";
import { hasHung } from "../../run/stuck/hangs.ts";
import { residentBytes } from "../../runtime/processes/spawn.ts";
import type { Change } from "../coverage/changed/change.ts";
import type { Measurement } from "../coverage/measurement.ts";
import { type FromRunner, type Job, scenarioKeyOf, type ToRunner } from "./protocol.ts";
import { RUN_MS_MAX, RunClock } from "./run-clock.ts";
import { type Overlay, releaseRunner, startRunner, type Use } from "./runner-process.ts";
import type { Killed, RunnerLimits, WatchedRunner } from "./runner-limits.ts";
import { enforceLimits, killedOf, noteDeath } from "./runner-limits.ts";
import { familyOf } from "./job.ts";
import type { HardRuns } from "./hard-runs.ts";
import { SharedProfiles } from "./shared-profiles.ts";

export type { Killed, KillReason } from "./runner-limits.ts";

export type PoolResult =
  | Extract<FromRunner, { type: "done" } | { type: "error" }>
  | ({ readonly type: "killed"; readonly id: number } & Killed);

export type PoolOptions = RunnerLimits & {
  readonly workers: number;
  /**
   * The wall-clock limit after which a run is killed, in milliseconds. Default: the limit of its job or its scenario.
   */
  readonly runMsMax?: number | undefined;
  readonly execPath?: string | undefined;
  /** True to tune the processes for running the same code for a long time (see SpawnOptions). Default: false. */
  readonly isLongLived?: boolean;
  /**
   * For this many milliseconds, the pool uses processes that start quickly, and then replaces them with long-lived
   * ones. Default: 0.
   */
  readonly earlyMs?: number;
  /** Within a campaign, pools with the same `use` pass idle processes to each other. By default, a pool shares none. */
  readonly use?: Use | undefined;
  /** The entry point of the worker processes, to run another build of Seedbed. Default: this build's runner. */
  readonly entry?: URL | undefined;
  /** Patched files that the worker processes load instead of the real ones. */
  readonly overlay?: Overlay | undefined;
  /**
   * Maximum number of unfinished jobs sent to one runner. They still run after `dropWaiting`. Default: 3, so that a
   * runner never waits for its next job.
   */
  readonly sentMax?: number;
  /** Collects the runs that a runner postpones because they are hard to check. If absent, no run is postponed. */
  readonly hardRuns?: HardRuns;
  /** The timing profiles that this pool shares with others. By default, only its own runners share them. */
  readonly profiles?: SharedProfiles;
  /** Gets the code coverage of each run. */
  readonly measurement?: Measurement | undefined;
  /** Gets the probes that the runners execute. */
  readonly change?: Change | undefined;
  /** Aborting any of these signals closes the pool. */
  readonly signals?: readonly (AbortSignal | undefined)[];
  readonly onResult: (job: Job, result: PoolResult) => void;
};

type Runner = WatchedRunner & {
  /** The jobs sent to this runner that have no result yet, the current job first. */
  readonly sent: Job[];
  /** The groups of scenarios (see `familyOf`) that this runner has run, and whose code it has therefore compiled. */
  readonly families: Set<string>;
  readonly isEarly: boolean;
  /** The resident memory of the process at the latest check. */
  residentBytes: number;
};

const WATCH_MS = 100;
const BOOT_MS_MAX = 60_000;
/** The share of the memory limit above which a runner is replaced between two runs. */
const BLOATED_SHARE = 0.75;
/**
 * Default number of jobs queued at one runner: enough that it never waits, and few enough to resend if it is killed.
 */
const SENT_MAX_DEFAULT = 3;
/**
 * Number of upcoming jobs from which a runner may pick one whose code it has loaded. That is about three seeds of each
 * default scenario, so a campaign that is cut short has still run all scenarios.
 */
const AHEAD = 64;

export class Pool {
  readonly #options: PoolOptions;
  readonly #runners: Set<Runner> = new Set();
  readonly #watch: NodeJS.Timeout;
  readonly #profiles: SharedProfiles;
  /** The jobs not yet fetched. They are pulled one by one, since there may be more than fit in memory. */
  #source: Iterator<Job> | null = null;
  /** The jobs that were fetched but not yet sent, including those taken back from a killed runner. */
  #waiting: Job[] = [];
  readonly #earlyUntilMs: number;
  isClosed = false;
  #isPaused = false;
  #onIdle: (() => void) | null = null;
  /** The largest resident memory of any runner so far, in bytes. */
  residentBytesPeak = 0;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#profiles = options.profiles ?? new SharedProfiles();
    this.#earlyUntilMs = performance.now() + (options.earlyMs ?? 0);
    this.#watch = setInterval(() => this.#check(), WATCH_MS);
    for (const signal of options.signals ?? []) signal?.addEventListener("abort", this.close);
    if (options.signals?.some((signal) => signal?.aborted)) this.close();
  }

  /** Runs the jobs, and resolves when each has a result. Later calls reuse the same runners. */
  async run(jobs: Iterable<Job>): Promise<void> {
    if (!this.isClosed) this.#source = jobs[Symbol.iterator]();
    await this.resume();
  }

  /** Stops dispatching jobs, so that `run` resolves once the jobs already sent have their results. */
  pause(): void {
    this.#isPaused = true;
  }

  async resume(): Promise<void> {
    this.#isPaused = false;
    this.#prefetch();
    if (this.#isIdle) return;
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
    while (!this.isClosed && this.#runners.size < Math.min(this.#options.workers, this.#waiting.length)) this.#spawn();
    // Send one job to each runner before filling their queues, so that each can pick a system that no other has loaded.
    for (const runner of this.#runners) this.#send(runner);
    for (const runner of this.#runners) this.#feed(runner);
    await idle;
  }

  /** Takes back the matching jobs that no runner has received yet. */
  withdraw(matches: (job: Job) => boolean): Job[] {
    const jobs = this.#waiting.filter(matches);
    for (const job of jobs) this.#waiting.splice(this.#waiting.indexOf(job), 1);
    return jobs;
  }

  /** Discards all jobs not yet sent. Jobs that a runner has already received still produce results. */
  dropWaiting(): void {
    this.#source = null;
    this.#waiting = [];
  }

  /** Releases all runners immediately. Unfinished jobs get no result. */
  readonly close = (): void => {
    this.isClosed = true;
    for (const signal of this.#options.signals ?? []) signal?.removeEventListener("abort", this.close);
    clearInterval(this.#watch);
    this.dropWaiting();
    for (const runner of this.#runners) {
      runner.process.removeAllListeners();
      this.#profiles.leave(runner);
      releaseRunner(runner.process, this.#options, runner.sent.splice(0).length > 0);
    }
    this.#runners.clear();
    this.#settleIfIdle();
  };

  get #hasWork(): boolean {
    return this.#waiting.length > 0 && !this.#isPaused;
  }

  get #isIdle(): boolean {
    return !this.#hasWork && [...this.#runners].every((runner) => runner.sent.length === 0);
  }

  #spawn(): Runner {
    const { measurement } = this.#options;
    const isEarly = performance.now() < this.#earlyUntilMs;
    const child = startRunner({ ...this.#options, ...(isEarly && { isLongLived: false }) });
    const runner: Runner = {
      process: child,
      sent: [],
      families: new Set(),
      isEarly,
      residentBytes: 0,
      clock: loadingClock(),
      settings: null,
      killing: null,
    };
    this.#runners.add(runner);
    child.on("message", (message: FromRunner) => this.#onMessage(runner, message));
    child.on("exit", () => void noteDeath(runner, runner.sent.length > 0).then(() => this.#onExit(runner)));
    child.on("error", () => this.#onExit(runner));
    if (measurement !== undefined)
      child.send({ type: "measure", selection: measurement.selection } satisfies ToRunner, () => {});
    return runner;
  }

  #feed(runner: Runner): void {
    while (this.#send(runner));
  }

  /** Sends the runner one more job. Returns false if there is none, or if the runner cannot take one. */
  #send(runner: Runner): boolean {
    if (runner.killing !== null || !this.#hasWork || runner.sent.length >= this.#sentLimit()) return false;
    const job = this.#nextFor(runner);
    this.#prefetch();
    if (runner.sent.length === 0) runner.clock = loadingClock();
    runner.sent.push(job);
    const message: ToRunner = { type: "job", job: this.#options.hardRuns?.offered(job) ?? job };
    runner.process.send(message, () => {});
    return true;
  }

  /**
   * Picks a runner's next job: the first whose code this runner has loaded, or no other runner has. Otherwise it takes
   * the first waiting job. This avoids loading and compiling every scenario in every process.
   */
  #nextFor(runner: Runner): Job {
    const taken = new Set([...this.#runners].flatMap((other) => (other === runner ? [] : [...other.families])));
    const isOpen = (job: Job): boolean => runner.families.has(familyOf(job)) || !taken.has(familyOf(job));
    const [job] = this.#waiting.splice(Math.max(0, this.#waiting.findIndex(isOpen)), 1);
    runner.families.add(familyOf(job!));
    return job!;
  }

  /**
   * Prefetches at least as many jobs as all runners together can take, so that the pool knows when only a few are left.
   */
  #prefetch(): void {
    const { sentMax = SENT_MAX_DEFAULT, workers } = this.#options;
    while (this.#source !== null && this.#waiting.length < Math.max(AHEAD, sentMax * workers)) {
      const next = this.#source.next();
      if (next.done === true) this.#source = null;
      else this.#waiting.push(next.value);
    }
  }

  /**
   * Returns how many unfinished jobs one runner may have. When few jobs are left, they are divided evenly, so that no
   * runner is idle.
   */
  #sentLimit(): number {
    const { sentMax = SENT_MAX_DEFAULT, workers } = this.#options;
    const sent = [...this.#runners].reduce((sum, each) => sum + each.sent.length, 0);
    return Math.min(sentMax, Math.ceil((this.#waiting.length + sent) / workers));
  }

  #onMessage(runner: Runner, message: FromRunner): void {
    // Ignore a runner that is about to be killed. If a late result were accepted, its next run would be blamed for the
    // kill.
    if (runner.killing !== null) return;
    if (message.type === "settings") {
      runner.settings = message.settings;
      return;
    }
    if (message.type === "ready" || message.type === "start") {
      runner.clock = message.type === "ready" ? loadingClock() : this.#clockOf(runner.sent[0]!, message);
      return;
    }
    if (message.type === "coverage") {
      this.#options.measurement?.add(message.scripts);
      return;
    }
    if (message.type === "probes") {
      this.#options.change?.add(message.scenario, message.executed);
      return;
    }
    if (message.type === "needs-profile") {
      this.#profiles.request(runner, scenarioKeyOf(runner.sent[0]!), (profile) => {
        runner.clock = loadingClock();
        runner.process.send({ type: "profile", profile } satisfies ToRunner, () => {});
      });
      return;
    }
    if (message.type === "learned") {
      this.#profiles.add(scenarioKeyOf(runner.sent[0]!), message.profile);
      return;
    }
    if (message.type !== "done" && message.type !== "error" && message.type !== "postponed") {
      runner.clock.onProgressSignal(message.type, Date.now());
      runner.openCalls = message.openCalls;
      return;
    }
    const job = runner.sent.shift();
    if (job === undefined || job.id !== message.id) throw new Error(`a runner returned run ${message.id} out of order`);
    runner.clock = loadingClock();
    this.#profiles.leave(runner);
    runner.settings = null;
    runner.openCalls = undefined;
    // Replace a runner after a hang, because the aborted event may have left a module's state inconsistent.
    const isSpoiled = message.type === "done" && job.knownLoop === undefined && hasHung(message.summary);
    const isReplaced =
      isSpoiled || this.#isBloated(runner) || (runner.isEarly && performance.now() >= this.#earlyUntilMs);
    if (isReplaced) {
      this.#waiting.unshift(...runner.sent.splice(0));
      runner.process.removeAllListeners("message").kill("SIGKILL");
    }
    if (message.type === "postponed") this.#options.hardRuns?.add(job);
    else this.#options.onResult(job, message);
    if (isReplaced) this.#onExit(runner);
    else this.#feed(runner);
    this.#settleIfIdle();
  }

  /**
   * True if a runner is so large between two runs that the next could be killed for memory that other scenarios have
   * left. A runner with one family of scenarios is kept, because a new one would soon be as large.
   */
  #isBloated({ families, residentBytes }: Runner): boolean {
    return families.size > 1 && residentBytes > BLOATED_SHARE * this.#options.residentMbMax * 1024 * 1024;
  }

  #clockOf({ runMsMax = 0 }: Job, start: Extract<FromRunner, { type: "start" }>): RunClock {
    const statedMs = start.runMsMax ?? RUN_MS_MAX;
    const factor = start.isOfEpisodes ? EPISODES_TIME_FACTOR : 1;
    return new RunClock(Date.now(), factor * (this.#options.runMsMax ?? Math.max(runMsMax, statedMs)), start.isCold);
  }

  #onExit(runner: Runner): void {
    if (!this.#runners.delete(runner)) return;
    this.#profiles.leave(runner);
    const [present, ...later] = runner.sent;
    // Only the current job is reported as killed. The runner's other jobs return to the front of the queue.
    this.#waiting.unshift(...later);
    runner.sent.length = 0;
    if (present !== undefined) this.#options.onResult(present, { type: "killed", id: present.id, ...killedOf(runner) });
    if (!this.isClosed && this.#hasWork) this.#feed(this.#spawn());
    this.#settleIfIdle();
  }

  #settleIfIdle(): void {
    if (!this.#isIdle) return;
    const settle = this.#onIdle;
    this.#onIdle = null;
    settle?.();
  }

  #check(): void {
    for (const runner of this.#runners) {
      if (runner.sent.length === 0 || runner.killing !== null || this.#profiles.isWaiting(runner)) continue;
      runner.residentBytes = (runner.process.pid === undefined ? null : residentBytes(runner.process.pid)) ?? 0;
      this.residentBytesPeak = Math.max(this.residentBytesPeak, runner.residentBytes);
      void enforceLimits(runner, runner.residentBytes, this.#options);
    }
  }
}

function loadingClock(): RunClock {
  return new RunClock(Date.now(), BOOT_MS_MAX);
}
