/** Runs the operations (`Work`) of one store one at a time, on a synchronous or an asynchronous engine. */
import type { Host } from "../../sim/host.ts";
import type { Engine, InstantEngine } from "../storage/engine.ts";
import { run, runNow, type Work } from "./engine.ts";

export type WorkQueue = {
  /** True if `run` always completes synchronously. */
  readonly isInstant: boolean;
  run<T>(work: Work<T>): T | Promise<T>;
};

export function instantQueue(engine: InstantEngine): WorkQueue {
  return { isInstant: true, run: (work) => runNow(engine, work) };
}

/**
 * Returns a queue for an asynchronous engine. Operations start in a separate event, so synchronous handlers may submit
 * them.
 */
export function waitingQueue({ timers }: Pick<Host, "timers">, engine: Engine): WorkQueue {
  /** The queued operations. The first is the one in progress. */
  const turns: (() => Promise<void>)[] = [];
  const drain = async (): Promise<void> => {
    for (let turn = turns[0]; turn !== undefined; turn = turns[0]) {
      await turn();
      turns.shift();
    }
  };
  return {
    isInstant: false,
    run: (work) =>
      new Promise((resolve, reject) => {
        turns.push(() => run(engine, work).then(resolve, reject));
        if (turns.length === 1) timers.after(0, drain);
      }),
  };
}
