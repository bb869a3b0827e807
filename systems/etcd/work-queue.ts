/** Runs the operations (`Work`) of one store one at a time. eager-queue.ts has the queue for a store on disk. */
import type { InstantEngine } from "../storage/engine.ts";
import { runNow, type Work } from "./engine.ts";

export type WorkQueue = {
  /** True if `run` always completes synchronously. */
  readonly isInstant: boolean;
  run<T>(work: Work<T>): T | Promise<T>;
};

export function instantQueue(engine: InstantEngine): WorkQueue {
  return { isInstant: true, run: (work) => runNow(engine, work) };
}
