/**
 * An endless loop may begin after a fault by coincidence. Before it fails a run, the same input is executed without its
 * faults, to see whether the loop occurs there too.
 */
import type { Extension } from "../extension.ts";
import { type Confirm, UNCHECKED } from "../reruns.ts";
import type { RunOptions } from "../run-options.ts";
import { withoutFaults } from "../without-faults.ts";
import { ENDLESS_LOOP_PROPERTY } from "./endless-loops.ts";

export type LoopOptions = RunOptions & {
  /** The names of the functions that also loop without faults. Their loops do not fail the run. */
  readonly usualLoops?: readonly string[];
};

export function usualLoops(): Extension {
  return { confirm };
}

const confirm: Confirm = async (simulate, scenario, input, options) => {
  const first = await simulate(scenario, input, options);
  const loops = first.run?.stuck.loops.runningAtLastCheck ?? [];
  const { properties, input: resolved } = first.outcome.result;
  const hasFailed = properties.some(({ name, verdict }) => name === ENDLESS_LOOP_PROPERTY && verdict === "invalid");
  if (!hasFailed || loops.length === 0) return first;
  const chaosUs = Math.max(Number(resolved.settings["chaosUs"]), ...loops.map(({ sinceUs }) => sinceUs));
  const calm = withoutFaults(
    { ...resolved, settings: { ...resolved.settings, chaosUs } },
    { keepsHealing: true, keepsChoices: true, keepsScript: true },
  );
  const { run } = await simulate({ ...scenario, checks: [] }, calm, UNCHECKED);
  const places = run?.stuck.loops.runningAtLastCheck.map(({ place }) => place) ?? [];
  if (!loops.some(({ place }) => places.includes(place))) return first;
  return simulate<LoopOptions>(scenario, input, { ...options, usualLoops: places });
};
