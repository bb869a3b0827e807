/**
 * Gives `kill-child` to a scenario without a profile, such as an application, in the runs in which a program starts a
 * child process. The run is its own trial: it ends at the first child, and is drawn again with that fault kind. A
 * scenario without children thus pays nothing, and its plans have no faults that cannot be injected.
 */
import { CHILD_POINT } from "../../nemesis/kinds/children.ts";
import { allAddedKinds } from "../../nemesis/reach.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import { runsEpisodes } from "../episodes/episodes.ts";
import type { Extension } from "../extension.ts";
import type { Confirm } from "../reruns.ts";
import type { Scenario } from "../scenario.ts";

export function childKills({ faults }: Scenario): Extension | null {
  return faults.learnsTiming !== true && allAddedKinds(faults.addedKinds).includes("kill-child") ? { confirm } : null;
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  if (input.plan !== undefined || scenario.plan !== undefined || runsEpisodes(scenario, input.seed))
    return simulate(scenario, input, options);
  let hasChild = false;
  const watch: Scenario["watch"] = (control, context, given) => {
    control.world.listen({
      onPoint: (on, name) => {
        if (on !== "mark" || name !== CHILD_POINT || !context.settings.hasFaults) return;
        hasChild = true;
        given.onViolation();
      },
    });
    return scenario.watch?.(control, context, given) ?? {};
  };
  const first = await simulate({ ...scenario, watch }, input, options);
  if (!hasChild) return first;
  noteProgress();
  const added = Object.entries(scenario.faults.addedKinds!).map(([host, kinds]) => [
    host,
    kinds["kill-child"] === undefined ? kinds : { ...kinds, "kill-child": "always" },
  ]);
  const faults = { ...scenario.faults, addedKinds: Object.fromEntries(added) };
  return simulate({ ...scenario, faults }, input, options);
};
