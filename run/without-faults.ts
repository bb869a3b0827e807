/** The same run without its faults. It shows whether the faults are the cause of what a run did. */
import { planWithout } from "../nemesis/execute/scripted.ts";
import type { Plan } from "../nemesis/plan.ts";
import type { RunInput } from "./result.ts";

/** What the rerun keeps, although it counts as a fault. By default it keeps nothing. */
export type KeptFaults = {
  /** The setting `healing`, which may leave hosts down. Other settings may require its value. */
  readonly keepsHealing?: boolean;
  /** The choices, which lose or delay single messages. */
  readonly keepsChoices?: boolean;
  /** The faults that a script injects itself. */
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
