/** Progress reports from a run to the process that enforces its real-time limit. Reporting has no effect on the run. */
import { runAs } from "../guards/guards.ts";

/**
 * A progress signal from a run.
 * - "progress": the run is bounded by limits of its own, so its real-time limit restarts now.
 * - "time": virtual time has advanced.
 * - "warm": the programs are loaded and their timing is learned, so the run's own time limit starts.
 */
export type ProgressSignal = "progress" | "time" | "warm";

export type RunSettings = { readonly [name: string]: number | boolean | string };

/**
 * Processor time of long events: the total of those that were aborted as hung, and the longest event since.
 * `areWatched` is true while the programs under test are being simulated.
 */
export const longEvents = { abandonedMs: 0, longestMs: 0, areWatched: (): boolean => false };

/**
 * `openCalls` returns one line that lists the calls for which the current run is waiting. It is reported if the run is
 * killed.
 */
export const progress = { openCalls: (): string => "" };

let listener: ((signal: ProgressSignal) => void) | null = null;
let settingsListener: ((seed: string, settings: RunSettings) => void) | null = null;
let notedUs = 0;

export function onProgressSignal(given: (signal: ProgressSignal) => void): void {
  listener = given;
}

export function onSettings(given: NonNullable<typeof settingsListener>): void {
  settingsListener = given;
}

/** Reports a run's seed and settings in advance. If the run is killed, this is the only record of its input. */
export function noteSettings(seed: string, settings: RunSettings): void {
  settingsListener?.(seed, settings);
}

export function noteProgress(): void {
  emit("progress");
}

export function noteWarm(): void {
  emit("warm");
}

export function noteTime(nowUs: number): void {
  if (nowUs > notedUs) emit("time");
  notedUs = nowUs;
}

function emit(signal: ProgressSignal): void {
  if (listener !== null) runAs(null, () => listener?.(signal));
}
