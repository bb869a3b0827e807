/**
 * Node as the engine of a simulation: the barrier and the guards together. One simulation runs at a time in a process.
 */
import type { Engine } from "../../sim/engine.ts";
import { makeDrive, type YieldPolicy } from "./barrier.ts";
import { finishRun, startRun } from "./event-hooks.ts";
import { bindContext, installGuards, setCurrent, startJobCount, usesContexts } from "../guards/guards.ts";
import { noteTime } from "../processes/progress.ts";

export type NodeEngineOptions = {
  readonly yieldPolicy?: YieldPolicy;
  /** Detects handlers that are wrongly declared `sync`. Several times slower. */
  readonly isCheckingClaims?: boolean;
  /** With `isCheckingClaims`: see Scrutiny. */
  readonly isSampling?: boolean;
  /** Adds real delays and garbage collection pressure to guests. */
  readonly isDisturbed?: boolean;
  /** Makes guests note which line of their code writes to a connection. */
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
  try {
    removeGuards = installGuards();
    jobs = options.isCheckingClaims === true ? startJobCount() : null;
    const { isDisturbed = false, isSampling = false, isTracingContents = false } = options;
    startRun({ isDisturbed, isSampling, isTracingContents, isDeepChecking: jobs !== null });
    const drive = makeDrive(options.yieldPolicy);
    return await use({ drive, setCurrent, jobCount: jobs?.count ?? null, bindContext, usesContexts, noteTime });
  } finally {
    jobs?.stop();
    finishRun();
    removeGuards();
    release();
  }
}
