/** Runs the works of one store, one after another, on an engine that answers at once or on one that takes time. */
import type { Host } from "../../sim/host.ts";
import type { Engine, InstantEngine } from "../storage/engine.ts";
import { run, runNow, type Work } from "./engine.ts";

export type WorkQueue = {
  /** True: `run` never returns a promise. */
  readonly isInstant: boolean;
  run<T>(work: Work<T>): T | Promise<T>;
};

export function instantQueue(engine: InstantEngine): WorkQueue {
  return { isInstant: true, run: (work) => runNow(engine, work) };
}

/** Works begin in an event of their own, so synchronous handlers may hand them in. */
export function waitingQueue({ timers }: Pick<Host, "timers">, engine: Engine): WorkQueue {
  /** The first is under way. */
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
