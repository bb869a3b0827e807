/**
 * A pool of runner processes under watch. A runner that is silent too long, or grows too large, is killed; the run it
 * was at is reported as such and the others go on in a new process.
 */
import { EPISODES_TIME_FACTOR } from "../../run/episodes/episodes.ts";
import { hasHung } from "../../run/stuck/hangs.ts";
import { residentBytes } from "../../runtime/processes/spawn.ts";
import type { Measurement } from "../coverage/measurement.ts";
import type { FromRunner, Job, ToRunner } from "./protocol.ts";
import { RUN_MS_MAX, RunClock } from "./run-clock.ts";
import { releaseRunner, startRunner, type Use } from "./runner-process.ts";
import type { Killed, RunnerLimits, WatchedRunner } from "./runner-limits.ts";
import { enforceLimits, killedOf, noteDeath } from "./runner-limits.ts";
import { familyOf } from "./job.ts";
import type { HardRuns } from "./hard-runs.ts";

export type { Killed, KillReason } from "./runner-limits.ts";

export type PoolResult =
  | Extract<FromRunner, { type: "done" } | { type: "error" }>
  | ({ readonly type: "killed"; readonly id: number } & Killed);

export type PoolOptions = RunnerLimits & {
  readonly workers: number;
  /** A run that takes longer is killed, milliseconds of wall time. Default: its job's or its scenario's limit. */
  readonly runMsMax?: number | undefined;
  readonly execPath?: string | undefined;
  /** See SpawnOptions. Default false. */
  readonly isLongLived?: boolean;
  /** For this long, runs go to runners that start quickly, which long-lived ones then replace. Default 0. */
  readonly earlyMs?: number;
  /** Within a campaign, its runners come from and go to other pools of this use. Default: they are its own. */
  readonly use?: Use | undefined;
  /** The runner of another build of the tool; default: our own. */
  readonly entry?: URL | undefined;
  /**
   * How many jobs a runner has in hand: they still run after `dropWaiting`. Default 3, so that it never waits for the
   * next.
   */
  readonly sentMax?: number;
  /** Takes the runs that a runner postpones. Default: none is postponed. */
  readonly hardRuns?: HardRuns;
  /** Gets the code coverage of each run. */
  readonly measurement?: Measurement | undefined;
  /** Each of them closes the pool. */
  readonly signals?: readonly (AbortSignal | undefined)[];
  readonly onResult: (job: Job, result: PoolResult) => void;
};

type Runner = WatchedRunner & {
  /** Jobs that were sent and have not come back, the present one first. */
  readonly sent: Job[];
  /** Families of scenarios that it has run: their code is loaded and compiled there. */
  readonly families: Set<string>;
  readonly isEarly: boolean;
};

const WATCH_MS = 100;
const BOOT_MS_MAX = 60_000;
/** Enough that a runner never waits for the coordinator, few enough that little is left when one is killed. */
const SENT_MAX_DEFAULT = 3;
/**
 * How far ahead a runner looks for a run that suits it: some three seeds of each default scenario, so that a campaign
 * that is cut short has still seen all of them.
 */
const AHEAD = 64;

export class Pool {
  readonly #options: PoolOptions;
  readonly #runners: Set<Runner> = new Set();
  readonly #watch: NodeJS.Timeout;
  /** Jobs that nobody has asked for yet: they are taken one by one, since there may be more than a memory holds. */
  #source: Iterator<Job> | null = null;
  /** The next of them, and what came back from a runner that was killed. */
  #waiting: Job[] = [];
  readonly #earlyUntilMs: number;
  isClosed = false;
  #isPaused = false;
  #onIdle: (() => void) | null = null;
  /** The largest resident size seen in any runner, bytes. */
  residentBytesPeak = 0;

  constructor(options: PoolOptions) {
    this.#options = options;
    this.#earlyUntilMs = performance.now() + (options.earlyMs ?? 0);
    this.#watch = setInterval(() => this.#check(), WATCH_MS);
    for (const signal of options.signals ?? []) signal?.addEventListener("abort", this.close);
    if (options.signals?.some((signal) => signal?.aborted)) this.close();
  }

  /** Runs all jobs; settles when each has a result. Called again, it goes on with the same runners. */
  async run(jobs: Iterable<Job>): Promise<void> {
    if (!this.isClosed) this.#source = jobs[Symbol.iterator]();
    await this.resume();
  }

  /** Hands out no further job, so that `run` settles when those in hand have their results. */
  pause(): void {
    this.#isPaused = true;
  }

  async resume(): Promise<void> {
    this.#isPaused = false;
    this.#look();
    if (this.#isIdle) return;
    const idle = new Promise<void>((resolve) => {
      this.#onIdle = resolve;
    });
    while (!this.isClosed && this.#runners.size < Math.min(this.#options.workers, this.#waiting.length)) this.#spawn();
    // One for each first: so each finds a system that no other has.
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

  /** Forgets what waits; jobs that a runner has in hand still come back. */
  dropWaiting(): void {
    this.#source = null;
    this.#waiting = [];
  }

  /** Gives up every runner at once. What had no result gets none. */
  readonly close = (): void => {
    this.isClosed = true;
    for (const signal of this.#options.signals ?? []) signal?.removeEventListener("abort", this.close);
    clearInterval(this.#watch);
    this.dropWaiting();
    for (const runner of this.#runners) {
      runner.process.removeAllListeners();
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

  /** Gives the runner one more job, if it may have one. */
  #send(runner: Runner): boolean {
    if (runner.killing !== null || !this.#hasWork || runner.sent.length >= this.#handMax()) return false;
    const job = this.#nextFor(runner);
    this.#look();
    if (runner.sent.length === 0) runner.clock = loadingClock();
    runner.sent.push(job);
    const message: ToRunner = { type: "job", job: this.#options.hardRuns?.offered(job) ?? job };
    runner.process.send(message, () => {});
    return true;
  }

  /**
   * The next run that no other runner is better prepared for: a process loads and compiles what it runs, and two that
   * took every scenario in turn would do all of that twice. Where there is none nearby, the first that waits.
   */
  #nextFor(runner: Runner): Job {
    const taken = new Set([...this.#runners].flatMap((other) => (other === runner ? [] : [...other.families])));
    const isOpen = (job: Job): boolean => runner.families.has(familyOf(job)) || !taken.has(familyOf(job));
    const [job] = this.#waiting.splice(Math.max(0, this.#waiting.findIndex(isOpen)), 1);
    runner.families.add(familyOf(job!));
    return job!;
  }

  /** Looks at least as far ahead as all runners together can take, so that it is known when few jobs are left. */
  #look(): void {
    const { sentMax = SENT_MAX_DEFAULT, workers } = this.#options;
    while (this.#source !== null && this.#waiting.length < Math.max(AHEAD, sentMax * workers)) {
      const next = this.#source.next();
      if (next.done === true) this.#source = null;
      else this.#waiting.push(next.value);
    }
  }

  /**
   * How many jobs a runner may have in hand: where few are left they are shared, or one runner would do what others
   * could.
   */
  #handMax(): number {
    const { sentMax = SENT_MAX_DEFAULT, workers } = this.#options;
    const sent = [...this.#runners].reduce((sum, each) => sum + each.sent.length, 0);
    return Math.min(sentMax, Math.ceil((this.#waiting.length + sent) / workers));
  }

  #onMessage(runner: Runner, message: FromRunner): void {
    // What it finishes while it is asked for its host would leave the next run with the blame.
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
    if (message.type !== "done" && message.type !== "error" && message.type !== "postponed") {
      runner.clock.hear(message.type, Date.now());
      runner.openCalls = message.openCalls;
      return;
    }
    const job = runner.sent.shift();
    if (job === undefined || job.id !== message.id) throw new Error(`a runner returned run ${message.id} out of order`);
    runner.clock = loadingClock();
    runner.settings = null;
    runner.openCalls = undefined;
    // An abandoned event may have left the state of a module half changed.
    const isSpoiled = message.type === "done" && job.knownLoop === undefined && hasHung(message.summary);
    const isReplaced = isSpoiled || (runner.isEarly && performance.now() >= this.#earlyUntilMs);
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

  #clockOf({ runMsMax = 0 }: Job, start: Extract<FromRunner, { type: "start" }>): RunClock {
    const statedMs = start.runMsMax ?? RUN_MS_MAX;
    const factor = start.isOfEpisodes ? EPISODES_TIME_FACTOR : 1;
    return new RunClock(Date.now(), factor * (this.#options.runMsMax ?? Math.max(runMsMax, statedMs)), start.isCold);
  }

  #onExit(runner: Runner): void {
    if (!this.#runners.delete(runner)) return;
    const [present, ...later] = runner.sent;
    // The others were not at fault: they go to the front of the queue.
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
      if (runner.sent.length === 0 || runner.killing !== null) continue;
      const bytes = runner.process.pid === undefined ? null : residentBytes(runner.process.pid);
      if (bytes !== null && bytes > this.residentBytesPeak) this.residentBytesPeak = bytes;
      void enforceLimits(runner, bytes ?? 0, this.#options);
    }
  }
}

function loadingClock(): RunClock {
  return new RunClock(Date.now(), BOOT_MS_MAX);
}
