/**
 * Adds the default fault `kill-child` in the runs in which a program starts a child process. The run is its own trial:
 * it ends at the first child, and is drawn again with that fault kind. A scenario without children thus pays nothing,
 * and a child that only a rare call starts is killed too.
 */
import { CLIENTS } from "../../nemesis/draw/fitted/profile.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import { runsEpisodes } from "../episodes/episodes.ts";
import type { Extension } from "../extension.ts";
import type { Confirm } from "../reruns.ts";
import type { Scenario, ScenarioContext } from "../scenario.ts";

/** `endsAtChild` is called when a host starts a child or sends it a message. The simulation ends if it returns true. */
export type ChildOptions = { readonly endsAtChild?: (host: string, context: ScenarioContext) => boolean };

export function childKills({ faults }: Scenario): Extension | null {
  return faults.addedKinds === undefined ? null : { confirm };
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  if (input.plan !== undefined || scenario.plan !== undefined || runsEpisodes(scenario, input.seed))
    return simulate(scenario, input, options);
  const addedKinds = { ...scenario.faults.addedKinds };
  const open = Object.keys(addedKinds).filter((role) => addedKinds[role]!["kill-child"] === "learned");
  let parents: readonly string[] = [];
  const endsAtChild: ChildOptions["endsAtChild"] = (host, { nodes, settings }) => {
    const role = nodes.includes(host) ? host : CLIENTS;
    // All nodes get the fault together, because a further simulation for each replica would cost too much.
    if (settings.hasFaults && open.includes(role))
      parents = open.filter((it) => (it === CLIENTS) === (role === CLIENTS));
    return parents.length > 0;
  };
  const first = await simulate(scenario, input, { ...options, endsAtChild });
  if (parents.length === 0) return first;
  noteProgress();
  for (const role of parents) addedKinds[role] = { ...addedKinds[role], "kill-child": "always" };
  return confirm(simulate, { ...scenario, faults: { ...scenario.faults, addedKinds } }, input, options);
};
