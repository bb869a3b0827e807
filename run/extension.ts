/** How a feature that most runs lack takes part in a run. extensions.ts lists these features. */
import type { Verdict } from "../checkers/verdict.ts";
import type { Program } from "../sim/host.ts";
import type { RunInput, RunOutcome } from "./result.ts";
import type { RunOptions } from "./run-options.ts";
import type { Run } from "./run.ts";
import type { Scenario, ScenarioContext, Watch } from "./scenario.ts";

export type Execute = (scenario: Scenario, input: RunInput, options: RunOptions) => Promise<RunOutcome>;

/** Takes the place of a step of the run, which it carries out by calling `step`. */
export type Around<T> = (run: Run, step: () => T) => T;

/** A wait that has passed its deadline. */
export type Wait = {
  /** The time from which the deadline counts. */
  readonly startUs: number;
  /** The field of `limits` that holds the deadline, if it is not a condition's `withinUs`. */
  readonly limit?: string;
  /** What was wrong at the deadline. */
  readonly reason: string;
  /** What is still wrong, or null. */
  readonly pending: () => string | null;
  /** The kinds of failure that name what is still wrong. */
  readonly kinds?: () => readonly string[] | undefined;
};

/** The hooks are in the order of their calls. An extension serves one run, so it may keep state. */
export type Extension = {
  /** Executes the input in its own way, or returns null to let the run be simulated as it is. */
  readonly execute?: (input: RunInput, options: RunOptions, execute: Execute) => Promise<RunOutcome> | null;
  /** The program that a node runs until the scenario's own is installed. */
  readonly oldProgram?: (node: string, context: ScenarioContext) => Program | undefined;
  /** Wraps the program of each host. */
  readonly program?: (program: Program, context: ScenarioContext) => Program;
  /** Joins those of `watch`, also in a run without monitors. */
  readonly monitor?: Required<Watch>["monitors"][number];
  /** Runs once the hosts have booted, and delays the chaos phase by the time that it takes. */
  readonly prelude?: (run: Run) => Promise<void>;
  /** Around the wait for the end of the chaos phase. */
  readonly chaos?: Around<Promise<void>>;
  /** Around the end of all faults. */
  readonly heal?: Around<Promise<void>>;
  /** Resolves to true if the run goes on, although `missed` has failed it. */
  readonly missedDeadline?: (run: Run, missed: Verdict, wait: Wait) => Promise<boolean>;
  /** An unknown verdict, if the run has not tested what the extension is for. */
  readonly untested?: (run: Run) => Verdict | null;
  /** Around the checks and the result. */
  readonly outcome?: Around<RunOutcome>;
};

/** Carries out `step` inside the hooks of the run's extensions. The first extension is the outermost. */
export function around<T>(run: Run, hookOf: (extension: Extension) => Around<T> | undefined, step: () => T): T {
  const hooks = run.extensions.flatMap((extension) => hookOf(extension) ?? []);
  const from = (i: number): T => (i < hooks.length ? hooks[i]!(run, () => from(i + 1)) : step());
  return from(0);
}
