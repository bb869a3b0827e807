/**
 * One blunt fault in place of the whole plan. A node that fell behind by an unlucky mix of delays does so under one
 * schedule only, and no operation can go without losing it; a node that is cut off or killed falls behind under all.
 */
import { chaosEndUs } from "../../run/timeline.ts";
import type { Scenario } from "../../run/scenario.ts";
import { type Pass, trying } from "./attempts.ts";
import { type Failing, failedUs, withFaults, withSettings } from "./failing.ts";

const BLUNT = [{ kind: "partition", shape: "isolate" }, { kind: "kill" }] as const;
const NODES_MAX = 5;
/** The fault ends this long before the failure came, so that its node is back in time. */
const RETURN_US = 100_000;
const LATELY_US = 600_000;

/** Only kinds that the scenario draws: it claims nothing of others, and a directed one nothing of other plans. */
export function bluntFault({ faults, plan, nodeNames }: Pick<Scenario, "faults" | "plan" | "nodeNames">): Pass {
  const forms = plan === undefined ? BLUNT.filter(({ kind }) => faults.kinds.includes(kind)) : [];
  return trying("plan", (failing) => {
    const { input } = failing;
    const [first, ...others] = input.plan.faults;
    const isBlunt = others.length === 0 && BLUNT.some(({ kind }) => kind === first?.kind);
    if (first === undefined || (isBlunt && input.settings["isSliced"] === true)) return [];
    // The schedule is another one anyway.
    const sliced = withSettings(input, { isSliced: true });
    const count = Math.min(NODES_MAX, Number(input.settings["nodes"]));
    const nodes = Array.from({ length: count }, (_, i) => nodeNames?.[i] ?? `n${i + 1}`);
    return windowsOf(failing).flatMap((window) =>
      forms.flatMap((form) => nodes.map((node) => withFaults(sliced, [{ ...form, ...window, hosts: [node] }]))),
    );
  });
}

/** From the first fault on, or only lately, until shortly before the failure or half way there. */
function windowsOf(failing: Failing): readonly { readonly atUs: number; readonly forUs: number }[] {
  const { input } = failing;
  const endUs = chaosEndUs(input.settings);
  const startUs = endUs - Number(input.settings["chaosUs"]);
  const untilUs = Math.min(endUs, failedUs(failing) - RETURN_US);
  const firstUs = Math.min(...input.plan.faults.map(({ struck }) => struck?.timeUs ?? endUs));
  return [firstUs, Math.max(startUs, untilUs - LATELY_US)]
    .flatMap((atUs) => [1, 2].map((share) => ({ atUs, forUs: Math.floor((untilUs - atUs) / share) })))
    .filter(({ forUs }) => forUs > 0);
}
