/**
 * Kills a worker process that takes too long or grows too large. That is a safety net, and never a verdict about the
 * system.
 */
import type { ChildProcess } from "node:child_process";
import { workersMbMax } from "../../runtime/processes/capacity.ts";
import { exitCauseOf } from "../../runtime/processes/exit-cause.ts";
import type { RunSettings } from "../../runtime/processes/progress.ts";
import { queryRunner } from "../../runtime/processes/watchdog.ts";
import type { RunClock } from "./run-clock.ts";

export type KillReason = "killed: time" | "killed: memory" | "killed: crash";

export type Killed = {
  readonly reason: KillReason;
  /** The time limit that the run exceeded. Present only for "killed: time". */
  readonly limitMs?: number;
  /** Advice for the user about the killed run, in one or more lines. */
  readonly advice?: string;
  /** A description of the calls that the run's clients were waiting for when it was killed. */
  readonly openCalls?: string;
  /** The settings of the killed run. Absent if it was killed before they were resolved. */
  readonly settings?: RunSettings;
  /** True if a single event took a noticeable share of the run's time, which suggests an endless loop. */
  readonly hadLongEvent?: boolean;
  /**
   * Text about the retry of the killed run, such as "twice, the second time alone". Absent until the retry is done or
   * refused.
   */
  readonly how?: string;
};

export type RunnerLimits = {
  /** The limit on a worker's resident memory, in MiB. A worker that exceeds it is killed. */
  readonly residentMbMax: number;
  /**
   * Set when repeating a killed run, to give an endless loop the time and memory needed to detect it as a failure. With
   * "likely", the run also gets more time to reach the loop. So does a campaign's "first" repeat, unless it is
   * executing one of Seedbed's servers.
   */
  readonly loop?: "possible" | "first" | "likely" | undefined;
};

export type WatchedRunner = {
  readonly process: ChildProcess;
  /** The clock of the current run. Between runs, it enforces a separate limit for booting and loading a scenario. */
  clock: RunClock;
  isAsked?: boolean;
  /** The settings of the current run, or null until the runner reports them. */
  settings: RunSettings | null;
  /** The open client calls that the current run last reported. */
  openCalls?: string | undefined;
  killing: Killed | null;
};

/**
 * The heap limit and extra memory, in MiB, for repeating a run that may loop forever. A growing array needs its old and
 * its new storage at once.
 */
export const LOOP_MB = 2_048;

/**
 * Returns the memory limit for repeating a killed run. It stays within the container's memory, since the kernel might
 * otherwise kill the campaign itself.
 */
export function repeatMbMax(residentMbMax: number, availableMb: number = workersMbMax()): number {
  return Math.max(residentMbMax, Math.min(residentMbMax + LOOP_MB, availableMb));
}

export async function enforceLimits(runner: WatchedRunner, bytes: number, limits: RunnerLimits): Promise<void> {
  const { clock } = runner;
  const { residentMbMax, loop } = limits;
  const nowMs = Date.now();
  const mbMax = loop === undefined ? residentMbMax : repeatMbMax(residentMbMax);
  if (bytes > mbMax * 1024 * 1024) return kill(runner, { reason: "killed: memory" });
  if (runner.isAsked === true || !clock.isOver(nowMs)) return;
  runner.isAsked = true;
  // Mark the runner as being killed before querying it, so that the pool accepts no further result from it.
  if (loop === undefined) runner.killing = { reason: "killed: time" };
  const { host, longMs, isWatched, openCalls } = await queryRunner(runner.process);
  if (runner.clock === clock) runner.openCalls = openCalls ?? runner.openCalls;
  runner.isAsked = false;
  // Also count a run as stuck by its virtual time, because a short limit may expire before the runner has measured any
  // long event.
  const isStuck = isWatched && !clock.isAdvancing(nowMs);
  const mayReachLoop = isStuck || loop === "likely" || (loop === "first" && isWatched);
  if (runner.clock !== clock || (loop !== undefined && clock.extend(nowMs, longMs, mayReachLoop))) return;
  const advice = clock.advice(nowMs, host).join("\n");
  kill(runner, {
    reason: "killed: time",
    advice,
    limitMs: clock.allowedMs,
    ...((isStuck || clock.isInLongEvent(longMs)) && { hadLongEvent: true }),
  });
}

/** Describes why and where a runner ended in the middle of a run. */
export function killedOf({ killing, settings, openCalls }: WatchedRunner): Killed {
  const cause = killing ?? { reason: "killed: crash" };
  return { ...cause, ...(settings && { settings }), ...(openCalls && { openCalls }) };
}

/**
 * Called when a runner has exited. If it died by itself during a run, its last output decides between "out of memory"
 * and "crash".
 */
export async function noteDeath(runner: WatchedRunner, wasBusy: boolean): Promise<void> {
  if (!wasBusy || runner.killing !== null) return;
  // Set `killing` at once, so that the runner gets no further job while its last output is read.
  runner.killing = { reason: "killed: crash" };
  const { isOutOfMemory, lines } = await exitCauseOf(runner.process);
  runner.killing = isOutOfMemory ? { reason: "killed: memory" } : { reason: "killed: crash", advice: lines.join("\n") };
}

function kill(runner: WatchedRunner, killed: Killed): void {
  runner.killing = killed;
  runner.process.kill("SIGKILL");
}
