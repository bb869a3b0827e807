/** The features that attach to a run through extension.ts. Each has a folder. */
import { actions } from "./actions/actions.ts";
import { episodes } from "./episodes/extension.ts";
import type { Extension } from "./extension.ts";
import { fittedTiming } from "./fitted/learn.ts";
import { overtime } from "./overtime/extension.ts";
import { realTime } from "./real-time/real-time.ts";
import type { Scenario } from "./scenario.ts";
import { upgrade } from "./upgrade/upgrade.ts";
import { script } from "./script/extension.ts";

/** Overtime comes before episodes, because it keeps the whole outcome of the deadline. */
const EXTENSIONS: readonly ((scenario: Scenario) => Extension | null)[] = [
  realTime,
  fittedTiming,
  actions,
  upgrade,
  overtime,
  episodes,
  script,
];

/** New extensions for one run. */
export function extensionsOf(scenario: Scenario): Extension[] {
  return EXTENSIONS.flatMap((make) => make(scenario) ?? []);
}
