/** Derives the input of the same run without its faults, to show whether the faults caused what the run did. */
import { planWithout } from "../nemesis/execute/scripted.ts";
import type { Plan } from "../nemesis/plan.ts";
import type { RunInput } from "./result.ts";

/** The fault-like parts of an input that a rerun without faults should keep. By default it keeps none. */
export type KeptFaults = {
  /** If true, keeps the setting `healing`, which may leave hosts down. Other settings may require its value. */
  readonly keepsHealing?: boolean;
  /** If true, keeps the input's `choices`, which lose or delay single messages. */
  readonly keepsChoices?: boolean;
  /** If true, the faults that a script injects itself still occur. */
  readonly keepsScript?: boolean;
};

/** Returns the resolved input of a run without the faults of its plan. */
export function withoutFaults<Input extends RunInput>(input: Input, kept: KeptFaults = {}): Input {
  const isEmpty = kept.keepsScript === true || input.plan === undefined;
  return {
    ...input,
    plan: isEmpty ? { format: 1, faults: [] } : planWithout(input.plan as Plan),
    ...(!kept.keepsChoices && { choices: [] }),
    ...(!kept.keepsHealing && { settings: { ...input.settings, healing: "all" } }),
  };
}
