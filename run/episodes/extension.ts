/** In a run of episodes, each operation is a group of episodes. Only the run's `watch` says whether it is one. */
import type { Extension } from "../extension.ts";

export function episodes(): Extension {
  return {
    phases: {
      // Episodes inject their own faults, so the chaos phase ends with the last operation.
      async chaos({ watch, workload, control }, wait) {
        if (watch.episodes === undefined) return wait();
        workload.onIdle = () => control.world.pause();
        if (!workload.isIdle) await wait();
        workload.onIdle = null;
      },
    },
    outcome({ watch }, take) {
      const outcome = take();
      if (watch.episodes === undefined) return outcome;
      return { ...outcome, result: { ...outcome.result, episodes: watch.episodes() } };
    },
  };
}
