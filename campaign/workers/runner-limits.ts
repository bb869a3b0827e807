/** Kills a runner that takes too long or grows too large. That is a backstop, and never a verdict about the system. */
import type { ChildProcess } from "node:child_process";
import { workersMbMax } from "../../runtime/processes/capacity.ts";
import { deathOf } from "../../runtime/processes/last-words.ts";
import type { RunSettings } from "../../runtime/processes/progress.ts";
import { askRunner } from "../../runtime/processes/watchdog.ts";
import type { RunClock } from "./run-clock.ts";

export type KillReason = "killed: time" | "killed: memory" | "killed: crash";

export type Killed = {
  readonly reason: KillReason;
  /** For "killed: time": the limit that it exceeded. */
  readonly limitMs?: number;
  /** Lines that say what to do about it. */
  readonly advice?: string;
  /** The calls that its clients were waiting for. */
  readonly openCalls?: string;
  /** Absent if it was killed before it began. */
  readonly settings?: RunSettings;
  /** One event took a noticeable share of its time. */
  readonly hadLongEvent?: boolean;
  /** What became of its repeat. Absent until that is decided. */
  readonly how?: string;
};

export type RunnerLimits = {
  /** A runner whose resident memory passes this is killed, MiB. */
  readonly residentMbMax: number;
  /**
   * Gives an endless loop the time and memory that it needs to fail its run. If one is likely, the run also gets more
   * time to reach it. So does a campaign's first repeat, unless it is in one of Seedbed's servers.
   */
  readonly loop?: "possible" | "first" | "likely" | undefined;
};

export type WatchedRunner = {
  readonly process: ChildProcess;
  /** Of the present run. The time before a run, to boot and load a scenario, has its own limit. */
  clock: RunClock;
  isAsked?: boolean;
  /** Of the present run. */
  settings: RunSettings | null;
  /** What the present run last reported. */
  openCalls?: string | undefined;
  killing: Killed | null;
};

/** An array that grows needs its old and its new storage at once. */
export const LOOP_MB = 2_048;

/** Beyond the container's memory, the kernel would choose what to kill, and may choose the campaign itself. */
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
  // From here on, the pool takes no result.
  if (loop === undefined) runner.killing = { reason: "killed: time" };
  const { host, longMs, isWatched, openCalls } = await askRunner(runner.process);
  if (runner.clock === clock) runner.openCalls = openCalls ?? runner.openCalls;
  runner.isAsked = false;
  // A short limit may pass before the runner has measured anything.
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

/** For a runner that has exited in the midst of a run. */
export function killedOf({ killing, settings, openCalls }: WatchedRunner): Killed {
  const cause = killing ?? { reason: "killed: crash" };
  return { ...cause, ...(settings && { settings }), ...(openCalls && { openCalls }) };
}

/** For a runner that has exited. If it died by itself in a run, its last words decide the reason. */
export async function noteDeath(runner: WatchedRunner, wasBusy: boolean): Promise<void> {
  if (!wasBusy || runner.killing !== null) return;
  // It gets no further job while they are read.
  runner.killing = { reason: "killed: crash" };
  const { isOutOfMemory, lines } = await deathOf(runner.process);
  runner.killing = isOutOfMemory ? { reason: "killed: memory" } : { reason: "killed: crash", advice: lines.join("\n") };
}

function kill(runner: WatchedRunner, killed: Killed): void {
  runner.killing = killed;
  runner.process.kill("SIGKILL");
}
