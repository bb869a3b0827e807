/**
 * The mutant switch is a global through which instrumented code reads the active mutant, and records what it has
 * executed.
 */

export const SWITCH_NAME = "__seedbedMutation";

/** The environment variable that passes SwitchOptions, as JSON, to a runner process of a mutation test. */
export const SWITCH_VARIABLE = "SEEDBED_MUTATION";

/**
 * The number of the active mutant (null for none), and the total counts of mutants and files. Mutants and files are
 * numbered from 0, in the order in which they were instrumented.
 */
export type SwitchOptions = { readonly active: number | null; readonly mutants: number; readonly files: number };

export type Switch = {
  readonly active: number | null;
  /** How often the code at each mutant's location was executed, indexed by the mutant's number. */
  readonly hits: Float64Array;
  /** Indexed by the file's number: 1 if the instrumented file was loaded, and otherwise 0. */
  readonly loaded: Uint8Array;
};

export function installSwitch({ active, mutants, files }: SwitchOptions): Switch {
  const value: Switch = { active, hits: new Float64Array(mutants), loaded: new Uint8Array(files) };
  // The property is not configurable. Otherwise the first guest to read it would claim it as its own global
  // (runtime/guests/scope.ts).
  Object.defineProperty(globalThis, SWITCH_NAME, { value });
  return value;
}
