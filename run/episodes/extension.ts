/**
 * The extension for runs of episodes, in which each operation executes a group of schedules of a service's requests.
 * Its hooks act only if the run's `watch` returns `episodes`.
 */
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
