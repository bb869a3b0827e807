/**
 * A queue that runs the operations (`Work`) of one store in order. Each runs synchronously, unless it or an earlier one
 * has to wait for the disk.
 */
import { type EagerEngine, runEagerly, type Work } from "./engine.ts";
import type { WorkQueue } from "./work-queue.ts";

export function eagerQueue(engine: EagerEngine): WorkQueue {
  const turns: (() => void)[] = [];
  let isBusy = false;
  let isDraining = false;
  const release = (): void => {
    isBusy = false;
    if (isDraining) return;
    isDraining = true;
    while (!isBusy && turns.length > 0) turns.shift()!();
    isDraining = false;
  };
  const start = <T>(work: Work<T>): T | Promise<T> => {
    let isWaiting = false;
    isBusy = true;
    try {
      const result = runEagerly(engine, work);
      if (!(result instanceof Promise)) return result.value;
      isWaiting = true;
      return result.finally(release).then(({ value }) => value);
    } finally {
      if (!isWaiting) release();
    }
  };
  return {
    isInstant: false,
    run: (work) => {
      if (!isBusy) return start(work);
      return new Promise((resolve, reject) => {
        turns.push(() => {
          try {
            const result = start(work);
            // Do not resolve with the promise itself: that would queue a promise job, which a synchronous handler must
            // not do.
            if (result instanceof Promise) result.then(resolve, reject);
            else resolve(result);
          } catch (error) {
            reject(error);
          }
        });
      });
    },
  };
}
