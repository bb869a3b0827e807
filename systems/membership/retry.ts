/** Repeats a request over datagrams until it is confirmed, or until a deadline. */
import type { Host } from "../../sim/host.ts";
import { demand } from "../kit/demands.ts";
import { untilHostEnds } from "../kit/host-end.ts";

/** The default time limit of `leave` and `withdraw`. */
export const CONFIRM_US = 5_000_000;
const PAUSE_US_MIN = 4_000;
const PAUSE_US_MAX = 200_000;

/** Throws RangeError unless the time limit is a whole, non-negative number of microseconds. */
export function checkLimit(withinUs: number): void {
  demand(Number.isSafeInteger(withinUs) && withinUs >= 0, "withinUs", "whole microseconds from 0", withinUs);
}

/**
 * Calls `attempt` immediately, and then after growing pauses, until it returns true or false. Resolves to that result,
 * or to false at the deadline or when the host ends. It polls, because responses arrive in synchronous handlers, which
 * must not settle a promise.
 */
export function retryUntilDecided(host: Host, withinUs: number, attempt: () => boolean | null): Promise<boolean> {
  const call = (): Promise<boolean> => poll(host, withinUs, attempt);
  return untilHostEnds(host, call, () => false);
}

async function poll(host: Host, withinUs: number, attempt: () => boolean | null): Promise<boolean> {
  const startUs = host.clock.monotonicUs();
  for (let pauseUs = PAUSE_US_MIN; ; pauseUs = Math.min(2 * pauseUs, PAUSE_US_MAX)) {
    const result = attempt();
    const remainingUs = withinUs - (host.clock.monotonicUs() - startUs);
    if (result !== null || remainingUs <= 0) return result ?? false;
    await host.timers.sleep(Math.min(pauseUs, remainingUs));
  }
}
