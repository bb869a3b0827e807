/** What a run reports to the process that limits its real time. None of it has an effect on the run. */
import { runAs } from "./guards.ts";

/**
 * "progress": the run is bounded by limits of its own, so its time limit counts from here. "time": virtual time has
 * advanced. "go": a Go program has started.
 */
export type Sign = "progress" | "time" | "go";

let listener: ((sign: Sign) => void) | null = null;
let notedUs = 0;

export function onSign(given: (sign: Sign) => void): void {
  listener = given;
}

export function noteProgress(): void {
  give("progress");
}

export function noteTime(nowUs: number): void {
  if (nowUs > notedUs) give("time");
  notedUs = nowUs;
}

export function noteGoProgram(): void {
  give("go");
}

function give(sign: Sign): void {
  if (listener !== null) runAs(null, () => listener?.(sign));
}
