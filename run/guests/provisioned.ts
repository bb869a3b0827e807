/**
 * Decides whether the AWS queues and buckets that a program asks about exist at the start of a run. A program may
 * create a missing one, or may expect that it was provisioned elsewhere. So `aws()` first answers that an unknown name
 * is missing. If no program then creates it, the run is repeated as if every name were provisioned.
 */
import { guestUse } from "../../runtime/guest-bridge/guest-use.ts";
import { noteProgress } from "../../runtime/processes/progress.ts";
import type { Extension } from "../extension.ts";
import type { Confirm } from "../reruns.ts";
import type { SimulationOptions } from "../run-options.ts";

type Options = SimulationOptions & { readonly missingNames?: Set<string> };

export function provisioned(): Extension {
  return {
    confirm,
    setUp({ options }) {
      guestUse.missingNames = (options as Options).missingNames ?? null;
    },
  };
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  const missingNames = new Set<string>();
  const first = await simulate(scenario, input, { ...options, missingNames });
  guestUse.missingNames = null;
  if (missingNames.size === 0) return first;
  noteProgress();
  return simulate(scenario, input, options);
};
