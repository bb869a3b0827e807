/** The one monotonic clock of a live run, and its trace. Time 0 is the start of the workload. */
import { setTimeout as sleep } from "node:timers/promises";
import type { TraceRecord } from "../../sim/trace.ts";

export class LiveClock {
  readonly records: TraceRecord[] = [];
  #startNs: bigint | null = null;

  start(): void {
    this.#startNs = process.hrtime.bigint();
  }

  nowUs(): number {
    return this.#startNs === null ? 0 : Number((process.hrtime.bigint() - this.#startNs) / 1000n);
  }

  /**
   * Calls `callback` at `atUs`, and never earlier, although a Node timer can fire early. Returns a function that
   * cancels the call.
   */
  at(atUs: number, callback: () => void): () => void {
    const wait = (): NodeJS.Timeout => setTimeout(fire, Math.min(Math.ceil((atUs - this.nowUs()) / 1000), 2 ** 30));
    const fire = (): void => {
      if (this.nowUs() >= atUs) callback();
      else timer = wait();
    };
    let timer = wait();
    return () => clearTimeout(timer);
  }

  trace(action: string, host: string | null, data?: TraceRecord["data"], timeUs: number = this.nowUs()): void {
    const event = this.records.length + 1;
    this.records.push({ event, timeUs, host, action, cause: 0, ...(data === undefined ? {} : { data }) });
  }
}

export const TIMED_OUT: unique symbol = Symbol("timed out");

/** Resolves to the callback's result, or to TIMED_OUT if it takes longer than `timeUs`. A later result is ignored. */
export async function within<T>(timeUs: number, ask: () => T | Promise<T>): Promise<T | typeof TIMED_OUT> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<typeof TIMED_OUT>((resolve) => {
    timer = setTimeout(resolve, Math.min(timeUs / 1000, 2 ** 30), TIMED_OUT);
  });
  try {
    return await Promise.race([ask(), late]);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Polls `isTrue` until it returns true or `withinUs` has passed, and resolves to its last result. Rejects if `signal`
 * is aborted.
 */
export async function until(
  isTrue: () => boolean | Promise<boolean>,
  { withinUs, everyMs, signal }: { readonly withinUs: number; readonly everyMs: number; readonly signal?: AbortSignal },
): Promise<boolean> {
  const endMs = performance.now() + withinUs / 1000;
  for (;;) {
    signal?.throwIfAborted();
    if (await isTrue()) return true;
    const leftMs = endMs - performance.now();
    if (leftMs <= 0) return false;
    await sleep(Math.min(everyMs, leftMs));
  }
}
