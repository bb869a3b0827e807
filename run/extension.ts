/**
 * The hooks through which an optional feature takes part in a run. The core calls these hooks, and knows nothing else
 * of the feature. extensions.ts lists the features, and CONTRIBUTING.md shows how to add one.
 */
import type { Verdict } from "../checkers/verdict.ts";
import type { Undecided } from "../runtime/engine/undecided.ts";
import type { Host, Program } from "../sim/host.ts";
import type { Confirm } from "./reruns.ts";
import type { Remark, RunInput, RunOutcome } from "./result.ts";
import type { RunOptions } from "./run-options.ts";
import type { Run } from "./run.ts";
import type { PlannedOperation, Scenario, ScenarioContext, Watch } from "./scenario.ts";
import type { Course } from "./verdict/denials.ts";

/**
 * Every hook is optional. They are listed in the order in which a run reaches them. Each simulation gets new
 * extensions, so the hooks from `setUp` on may share state. `execute` and `confirm` are called on another instance.
 */
export type Extension = {
  // Around the simulation.
  /** Executes the input in another way. Returns null to let the core simulate it. */
  readonly execute?: (input: RunInput, options: RunOptions, execute: Execute) => Promise<RunOutcome> | null;
  /** Simulates the input, and again if the verdict needs confirmation (reruns.ts). */
  readonly confirm?: Confirm;

  // While the run is set up.
  /** Called once the world and the clients' workload exist. The run has no hosts, monitors or nemesis yet. */
  readonly setUp?: (run: Run) => void;
  /** Returns the program that a node runs until the scenario's own is installed. */
  readonly oldProgram?: (node: string, context: ScenarioContext) => Program | undefined;
  /** Wraps the program of each host. */
  readonly program?: (program: Program, context: ScenarioContext) => Program;
  /** A monitor that is added to the scenario's, even in a run whose monitors are switched off. */
  readonly monitor?: Required<Watch>["monitors"][number];

  // While the run executes events.
  /** Called at each boot of a client, before the scenario's `client` function. */
  readonly clientBoots?: (host: Host) => void;
  /** Wraps phases of the run, to add work before or after them. A hook must stop once `run.goesOn` is false. */
  readonly phases?: { readonly [phase in Phase]?: Around<Promise<void>> };
  /** Returns the final reads to perform in place of these. */
  readonly finalOperations?: (reads: readonly PlannedOperation[]) => readonly PlannedOperation[];
  /** Whether this final read may never complete, so that it does not count towards the minimum of operations. */
  readonly mayWait?: (read: PlannedOperation) => boolean;
  /** Called when a deadline has passed, and `missed` has been recorded. Resolves to true to let the run go on. */
  readonly missedDeadline?: (run: Run, missed: Verdict, wait: Wait) => Promise<boolean>;
  /** Describes the open calls if the run hangs, or returns null. It may be called in the middle of an event. */
  readonly describeOpenCalls?: () => string | null;

  // When the run has ended.
  /** Returns what the extension contributes to the verdict. */
  readonly findings?: (run: Run) => Findings;
  /** Returns advice for the user, given the names of the properties that have failed. */
  readonly remarks?: (run: Run, failed: readonly string[]) => readonly Remark[];
  /** Wraps the step that decides the verdict and builds the outcome. */
  readonly outcome?: Around<RunOutcome>;
};

export type Execute = (scenario: Scenario, input: RunInput, options: RunOptions) => Promise<RunOutcome>;

/** Replaces a step of the run. The hook calls `step` to carry the step out, and may skip it. */
export type Around<T> = (run: Run, step: () => T) => T;

/** The phases that an extension can wrap, in their order. phases.ts describes them. */
export type Phase = "start" | "chaos" | "heal" | "silence" | "liveness" | "finalReads";

/** A wait that has passed its deadline. */
export type Wait = {
  /** The time from which the deadline counts. */
  readonly startUs: number;
  /** The field of `limits` that holds the deadline. Absent for a condition, which has its own `withinUs`. */
  readonly limit?: "livenessUsMax" | "finalUsMax";
  /** What was wrong at the deadline. */
  readonly reason: string;
  /** Returns what is still wrong, or null. */
  readonly pending: () => string | null;
  /** Returns the kinds of failure that name what is still wrong. */
  readonly kinds?: () => readonly string[] | undefined;
};

/** What an extension has found in a run. */
export type Findings = {
  /** The verdicts of the extension's own properties. They count like the verdicts of the deadlines. */
  readonly verdicts?: readonly Verdict[];
  /** Unknown verdicts, if the run has not tested what the extension is for. They count only if nothing has failed. */
  readonly untested?: readonly Verdict[];
  /** Why the run cannot be judged at all. The run is then unknown, and no property is reported. */
  readonly undecided?: Undecided | undefined;
  /** Sentences that are added to the reason if the run does not hold. */
  readonly notes?: readonly string[];
  /** The gaps that this run has covered, by the `unless` of their entry in the scenario's `leftOut`. */
  readonly covered?: readonly string[];
  /** For each property that blames certain calls: the unsupported features that programs used during each call. */
  readonly refusalsInBlamed?: Course["refusalsInBlamed"];
};

/** Carries out `step` inside the hooks of the run's extensions. The first extension is the outermost. */
export function around<T>(run: Run, hookOf: (extension: Extension) => Around<T> | undefined, step: () => T): T {
  const hooks = run.extensions.flatMap((extension) => hookOf(extension) ?? []);
  const from = (i: number): T => (i < hooks.length ? hooks[i]!(run, () => from(i + 1)) : step());
  return from(0);
}

/** Combines the findings of the run's extensions, in their order. */
export function findingsOf(run: Run): Required<Findings> {
  const all = run.extensions.flatMap((extension) => extension.findings?.(run) ?? []);
  return {
    verdicts: all.flatMap(({ verdicts = [] }) => verdicts),
    untested: all.flatMap(({ untested = [] }) => untested),
    undecided: all.find(({ undecided }) => undecided !== undefined)?.undecided,
    notes: all.flatMap(({ notes = [] }) => notes),
    covered: all.flatMap(({ covered = [] }) => covered),
    refusalsInBlamed: Object.assign({}, ...all.map(({ refusalsInBlamed }) => refusalsInBlamed)),
  };
}
