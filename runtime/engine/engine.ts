/**
 * Implements the simulator's `Engine` on Node, by combining the barrier (which drains Node's queues between events)
 * with the guards (which replace clocks, timers and randomness). A process runs one simulation at a time.
 */
import type { Engine } from "../../sim/engine.ts";
import { makeDrive, type YieldPolicy } from "./barrier.ts";
import { finishRun, startRun } from "./event-hooks.ts";
import { bindContext, installGuards, setCurrent, startJobCount, usesContexts } from "../guards/guards.ts";
import { noteTime } from "../processes/progress.ts";

export type NodeEngineOptions = {
  readonly yieldPolicy?: YieldPolicy;
  /**
   * True to detect handlers that are declared `sync` but queue asynchronous work. This makes a run several times
   * slower.
   */
  readonly isCheckingClaims?: boolean;
  /** With `isCheckingClaims`, compares the state that guests share only at intervals. See `Scrutiny.isSampling`. */
  readonly isSampling?: boolean;
  /** Adds real delays and garbage collection pressure to guests, to expose nondeterminism. */
  readonly isDisturbed?: boolean;
  /** Makes guests record which line of their code writes to a connection. */
  readonly isTracingContents?: boolean;
};

let last: Promise<void> = Promise.resolve();

/** Calls `use` with the Node engine. The guards are global, so a second call waits for the first to finish. */
export async function withNodeEngine<T>(options: NodeEngineOptions, use: (engine: Engine) => Promise<T>): Promise<T> {
  const before = last;
  let release = (): void => {};
  last = new Promise((resolve) => {
    release = resolve;
  });
  await before;
  let removeGuards = (): void => {};
  let jobs: ReturnType<typeof startJobCount> | null = null;
  const cleanUps: (() => void)[] = [];
  const atEnd = (cleanUp: () => void): void => void cleanUps.push(cleanUp);
  try {
    removeGuards = installGuards();
    jobs = options.isCheckingClaims === true ? startJobCount() : null;
    const { isDisturbed = false, isSampling = false, isTracingContents = false } = options;
    startRun({ isDisturbed, isSampling, isTracingContents, isDeepChecking: jobs !== null });
    const drive = makeDrive(options.yieldPolicy);
    return await use({ drive, setCurrent, jobCount: jobs?.count ?? null, bindContext, usesContexts, noteTime, atEnd });
  } finally {
    for (const cleanUp of cleanUps) cleanUp();
    jobs?.stop();
    finishRun();
    removeGuards();
    release();
  }
}
