/** The global through which instrumented code asks which mutant is active, and reports what it has executed. */

export const SWITCH_NAME = "__seedbedMutation";

/** The environment variable that configures the switch of a runner: a SwitchOptions in JSON. */
export const SWITCH_VARIABLE = "SEEDBED_MUTATION";

/** Mutants and files are numbered from 0, in the order in which they were instrumented. */
export type SwitchOptions = { readonly active: number | null; readonly mutants: number; readonly files: number };

export type Switch = {
  readonly active: number | null;
  /** How often the place of each mutant was executed. */
  readonly hits: Float64Array;
  /** 1 for each file that was loaded. */
  readonly loaded: Uint8Array;
};

export function installSwitch({ active, mutants, files }: SwitchOptions): Switch {
  const value: Switch = { active, hits: new Float64Array(mutants), loaded: new Uint8Array(files) };
  // Not configurable, or the first guest to read it would take it for its own (runtime/guests/scope.ts).
  Object.defineProperty(globalThis, SWITCH_NAME, { value });
  return value;
}
