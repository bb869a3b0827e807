/**
 * Enforces the time limit and the memory limit, and handles signals, from outside the engine's thread. It first
 * requests a stop, so that the engine can report exact counts. The thread is abandoned if it stays inside one long
 * evaluation.
 */
import { MIB } from "../../runtime/files/text-file.ts";
import { INTERRUPTED, OUT_OF_MEMORY, STOP_CODES, type StopCause, stopText } from "./protocol.ts";

export type WatchdogOptions = {
  readonly timeLimitMs: number | undefined;
  readonly memoryBytesMax: number;
  /** The shared integer that the engine polls for a stop request. */
  readonly stop: Int32Array;
  readonly onAbandon: (reason: string) => void;
};
export type Watchdog = {
  /** Starts the clock and the memory checks; the thread's own start-up is not charged to the specification. */
  start(): void;
  dispose(): void;
};

const POLL_MS = 20;
/** How long the engine may take to react to a request to stop. */
const GRACE_MS = 1_000;
/** During the grace period, memory may exceed its limit by this factor. */
const GRACE_MEMORY_FACTOR = 1.1;
/**
 * The process may always grow by this much, however low the memory limit is, because Node itself needs more than the
 * lowest limits allow.
 */
const HEADROOM_BYTES_MIN = 64 * MIB;

export function createWatchdog({ timeLimitMs, memoryBytesMax, stop, onAbandon }: WatchdogOptions): Watchdog {
  let pollTimer: NodeJS.Timeout | undefined;
  let graceTimer: NodeJS.Timeout | undefined;
  let reason: string | undefined;
  const requestStop = (cause: StopCause): void => {
    if (reason !== undefined) return;
    const text = stopText(cause, { timeLimitMs, memoryBytesMax });
    reason = text;
    Atomics.store(stop, 0, STOP_CODES[cause]);
    graceTimer = setTimeout(() => onAbandon(text), GRACE_MS);
  };
  const onSignal = (): void => (reason === undefined ? requestStop("signal") : onAbandon(INTERRUPTED));
  process.on("SIGINT", onSignal).on("SIGTERM", onSignal);
  return {
    start: (): void => {
      const deadlineMs = performance.now() + (timeLimitMs ?? Number.POSITIVE_INFINITY);
      const residentBytesMax = Math.max(memoryBytesMax, process.memoryUsage.rss() + HEADROOM_BYTES_MIN);
      pollTimer = setInterval(() => {
        const residentBytes = process.memoryUsage.rss();
        if (performance.now() >= deadlineMs) requestStop("time");
        if (residentBytes > residentBytesMax) requestStop("memory");
        if (residentBytes > residentBytesMax * GRACE_MEMORY_FACTOR) onAbandon(reason ?? OUT_OF_MEMORY);
      }, POLL_MS);
    },
    dispose: (): void => {
      clearInterval(pollTimer);
      clearTimeout(graceTimer);
      process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
    },
  };
}
