/** The hooks for runs of episodes, in which each operation executes a group of schedules of a service's requests. */
import type { EpisodeReport } from "../../run/episodes/episodes.ts";
import type { Extension } from "../../run/extension.ts";
import type { ScenarioContext } from "../../run/scenario.ts";

/** `reportOf` is called once, at the end of a run. */
export function episodeHooks(reportOf: (context: ScenarioContext) => EpisodeReport): Extension {
  return {
    runsEpisodes: true,
    phases: {
      // Episodes inject their own faults, so the chaos phase ends with the last operation.
      async chaos({ workload, control }, wait) {
        workload.onIdle = () => control.world.pause();
        if (!workload.isIdle) await wait();
        workload.onIdle = null;
      },
    },
    outcome({ context }, take) {
      const outcome = take();
      return { ...outcome, result: { ...outcome.result, episodes: reportOf(context) } };
    },
  };
}
