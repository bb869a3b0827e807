/** What a run reports to the process that limits its real time. None of it has an effect on the run. */
import { runAs } from "../guards/guards.ts";

/**
 * "progress": the run is bounded by limits of its own, so its time limit counts from here. "time": virtual time has
 * advanced. "warm": the programs are loaded and the timing is learned, so the run's own limit begins.
 */
export type Sign = "progress" | "time" | "warm";

export type RunSettings = { readonly [name: string]: number | boolean | string };

/**
 * Processor time of events: of those that hung, and of the longest one since. They are watched while the programs under
 * test are being simulated.
 */
export const longEvents = { abandonedMs: 0, longestMs: 0, areWatched: (): boolean => false };

/** Describes the calls that the present run is waiting for, in one line. A run that is killed names them. */
export const progress = { openCalls: (): string => "" };

let listener: ((sign: Sign) => void) | null = null;
let settingsListener: ((seed: string, settings: RunSettings) => void) | null = null;
let notedUs = 0;

export function onSign(given: (sign: Sign) => void): void {
  listener = given;
}

export function onSettings(given: NonNullable<typeof settingsListener>): void {
  settingsListener = given;
}

/** A run that is killed leaves nothing else of its input. */
export function noteSettings(seed: string, settings: RunSettings): void {
  settingsListener?.(seed, settings);
}

export function noteProgress(): void {
  give("progress");
}

export function noteWarm(): void {
  give("warm");
}

export function noteTime(nowUs: number): void {
  if (nowUs > notedUs) give("time");
  notedUs = nowUs;
}

function give(sign: Sign): void {
  if (listener !== null) runAs(null, () => listener?.(sign));
}
