/**
 * A shrinking pass that replaces the whole plan with a single partition or kill. A node that fell behind through an
 * unlucky mix of delays does so under one schedule only, so removing any operation loses the failure. A node that is
 * isolated or killed falls behind under every schedule.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import type { Scenario } from "../../run/scenario.ts";
import { type Pass, trying } from "./attempts.ts";
import { type Failing, failedUs, withFaults, withSettings } from "./failing.ts";

const REPLACEMENTS = [{ kind: "partition", shape: "isolate" }, { kind: "kill" }] as const;
const NODES_MAX = 5;
/** The replacement fault ends this long before the time of the failure, so that its node has time to return. */
const RETURN_US = 100_000;
const RECENT_US = 600_000;

/**
 * Returns the pass that tries a single partition or kill as the whole plan. It uses only fault kinds that the scenario
 * allows, and does nothing if the scenario has its own plan, because the system need not survive other faults.
 */
export function singleFault({ faults, plan, nodeNames }: Pick<Scenario, "faults" | "plan" | "nodeNames">): Pass {
  const forms = plan === undefined ? REPLACEMENTS.filter(({ kind }) => faults.kinds.includes(kind)) : [];
  return trying("plan", (failing) => {
    const { input } = failing;
    const [first, ...others] = input.plan.faults;
    const isReplacement = others.length === 0 && REPLACEMENTS.some(({ kind }) => kind === first?.kind);
    if (first === undefined || (isReplacement && input.settings["isSliced"] === true)) return [];
    // Turn on `isSliced` in the same attempt, since replacing the plan changes the schedule anyway.
    const sliced = withSettings(input, { isSliced: true });
    const count = Math.min(NODES_MAX, Number(input.settings["nodes"]));
    const nodes = Array.from({ length: count }, (_, i) => nodeNames?.[i] ?? `n${i + 1}`);
    return windowsOf(failing).flatMap((window) =>
      forms.flatMap((form) => nodes.map((node) => withFaults(sliced, [{ ...form, ...window, hosts: [node] }]))),
    );
  });
}

/**
 * Returns the time windows to try for the replacement fault. Each starts at the first original fault or shortly before
 * the failure, and ends just before the failure or halfway to it.
 */
function windowsOf(failing: Failing): readonly { readonly atUs: number; readonly forUs: number }[] {
  const { input } = failing;
  const endUs = chaosEndUs(input.settings);
  const startUs = endUs - Number(input.settings["chaosUs"]);
  const untilUs = Math.min(endUs, failedUs(failing) - RETURN_US);
  const firstUs = Math.min(...input.plan.faults.map(({ struck }) => struck?.timeUs ?? endUs));
  return [firstUs, Math.max(startUs, untilUs - RECENT_US)]
    .flatMap((atUs) => [1, 2].map((share) => ({ atUs, forUs: Math.floor((untilUs - atUs) / share) })))
    .filter(({ forUs }) => forUs > 0);
}
