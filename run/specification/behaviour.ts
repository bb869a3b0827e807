/** Exports a run as a behaviour of its TLA+ specification, in Apalache's Informal Trace Format (its ADR-015). */
import { counterexampleToItf, type Observation } from "../../tla/index.ts";
import { behaviourOf } from "../../tla/trace/behaviour.ts";
import { contextOf } from "../resolve.ts";
import type { RunOutcome } from "../result.ts";
import type { Scenario, Specification } from "../scenario.ts";
import type { Settings } from "../settings.ts";
import { specificationModel, variantOf } from "./validate.ts";

/**
 * Returns a copy of the scenario that collects its unlabelled observations for the specification in `observations`.
 * They are collected only in a run that is validated.
 */
export function withRecordedObservations(
  scenario: Scenario,
  specification: Specification,
): { readonly scenario: Scenario; readonly observations: readonly Observation[] } {
  const observations: Observation[] = [];
  const observe: Specification["observe"] = (control, context, tell) =>
    specification.observe(control, context, (observation, label) => {
      if (label === undefined) observations.push(observation);
      tell(observation, label);
    });
  return { scenario: { ...scenario, specification: { ...specification, observe, isBatched: false } }, observations };
}

/**
 * Returns the run as JSON text in the Informal Trace Format, or null if the observations do not determine its states.
 */
export function toItf(
  specification: Specification,
  { result }: Pick<RunOutcome, "result">,
  observations: readonly Observation[],
  naming: Pick<Scenario, "nodeNames"> = {},
): string | null {
  const context = contextOf(result.input.settings as Settings, naming);
  const variant = variantOf(specification, context);
  const behaviour = behaviourOf(specificationModel(variant, context), observations);
  if (behaviour === null) return null;
  const document = counterexampleToItf(behaviour) as { readonly "#meta": object };
  const { scenario, seed, digest } = result;
  const meta = { ...document["#meta"], source: `${variant.module}.tla`, scenario, seed, digest };
  const end = behaviour.mismatch === undefined ? {} : { mismatch: behaviour.mismatch };
  return `${JSON.stringify({ ...document, "#meta": { ...meta, ...end } })}\n`;
}
