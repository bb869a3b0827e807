/**
 * The hooks through which an optional feature takes part in a run. The core calls these hooks, and knows nothing else
 * of the feature. extensions.ts lists the features of all runs, and a scenario may add its own (scenario-extension.ts).
 */
import type { Verdict } from "../checkers/verdict.ts";
import type { Undecided } from "../runtime/engine/undecided.ts";
import type { Host, Program } from "../sim/host.ts";
import type { Machine } from "../sim/machine.ts";
import type { CallRecord } from "./clients/call-records.ts";
import type { Confirm } from "./reruns.ts";
import type { Remark, RunInput, RunOutcome } from "./result.ts";
import type { RunOptions } from "./run-options.ts";
import type { Run } from "./run.ts";
import type { PlannedOperation, Scenario, ScenarioContext, Watch } from "./scenario.ts";
import type { RunActivity } from "./verdict/denials.ts";

/**
 * The hooks of an optional feature of a run. All are optional, and they are listed in the order in which a run reaches
 * them. Each simulation gets new extensions, so the hooks from `setUp` on may share state. `execute` and `confirm` are
 * called on a separate instance.
 */
export type Extension = {
  /** If true, each operation is a group of episodes, which inject their own faults and report crashes themselves. */
  readonly runsEpisodes?: true;

  // Hooks that wrap or replace the whole simulation.
  /** Executes the input in another way. Returns null to let the core simulate it. */
  readonly execute?: (input: RunInput, options: RunOptions, execute: Execute) => Promise<RunOutcome> | null;
  /** Simulates the input, and again if the verdict needs confirmation (reruns.ts). */
  readonly confirm?: Confirm;

  // Hooks that are called while the run is set up.
  /** Called once the world and the clients' workload exist. The run has no hosts, monitors or nemesis yet. */
  readonly setUp?: (run: Run) => void;
  /** In an upgrade test, returns the old program that a node runs until it is upgraded to the scenario's program. */
  readonly oldProgram?: (node: string, context: ScenarioContext) => Program | undefined;
  /**
   * Returns a host that has already been created on the same machine as the named host, or undefined if there is none.
   */
  readonly sharesWith?: (host: string) => Machine | undefined;
  /** Wraps the program of each host. */
  readonly program?: (program: Program, context: ScenarioContext) => Program;
  /** A monitor that is added to the scenario's, even in a run whose monitors are switched off. */
  readonly monitor?: Required<Watch>["monitors"][number];

  // Hooks that are called while the run executes events.
  /** Called at each boot of a client, before the scenario's `client` function. */
  readonly clientBoots?: (host: Host) => void;
  /** Wraps phases of the run, to add work before or after them. A hook must stop once `run.shouldContinue` is false. */
  readonly phases?: { readonly [phase in Phase]?: Around<Promise<void>> };
  /** Returns the final reads to perform instead of `reads`, which are the scenario's. */
  readonly finalOperations?: (reads: readonly PlannedOperation[]) => readonly PlannedOperation[];
  /**
   * Returns true if this final read is allowed to block forever, so that it does not count towards the minimum number
   * of operations.
   */
  readonly mayWait?: (read: PlannedOperation) => boolean;
  /**
   * Called when a deadline has passed, and the verdict `missed` has been recorded. Resolves to true to let the run
   * continue.
   */
  readonly missedDeadline?: (run: Run, missed: Verdict, wait: Wait) => Promise<boolean>;
  /** Describes the open calls if the run hangs, or returns null. It may be called in the middle of an event. */
  readonly describeOpenCalls?: () => string | null;

  // Hooks that are called after the run has ended.
  /** Returns what the extension contributes to the verdict. */
  readonly findings?: (run: Run) => Findings;
  /** Returns calls that are in no history, but that the run's statistics count among its operations. */
  readonly callRecords?: (run: Run) => readonly CallRecord[];
  /** Returns advice for the user, given the names of the properties that have failed. */
  readonly remarks?: (run: Run, failed: readonly string[]) => readonly Remark[];
  /** Wraps the step that decides the verdict and builds the outcome. */
  readonly outcome?: Around<RunOutcome>;
};

/** The places in the list of extensions.ts at which a scenario's own hooks can stand. */
export type Rank = "realTime" | "declinedWrites" | "actions" | "episodes" | "calls" | "last";

export type Execute = (scenario: Scenario, input: RunInput, options: RunOptions) => Promise<RunOutcome>;

/** A hook that wraps a step of the run. It calls `step` to execute the step, or may skip it. */
export type Around<T> = (run: Run, step: () => T) => T;

/** The phases that an extension can wrap, in their order. phases.ts describes them. */
export type Phase = "start" | "chaos" | "heal" | "silence" | "liveness" | "finalReads";

/** Describes a wait after healing that has missed its deadline. */
export type Wait = {
  /** The time from which the deadline counts. */
  readonly startUs: number;
  /** The field of `limits` that holds the deadline. Absent for a condition, which has its own `withinUs`. */
  readonly limit?: "livenessUsMax" | "finalUsMax";
  /** A description of what was still wrong at the deadline. */
  readonly reason: string;
  /** Returns a description of what is still wrong now, or null once the system has recovered. */
  readonly pending: () => string | null;
  /** Returns short labels for what is still wrong, by which campaigns group failures. */
  readonly kinds?: () => readonly string[] | undefined;
};

/** An extension's contribution to the verdict of a run. */
export type Findings = {
  /** The verdicts of the extension's own properties. They are ranked like the verdicts of liveness conditions. */
  readonly verdicts?: readonly Verdict[];
  /** Unknown verdicts, if the run has not tested what the extension is for. They count only if nothing has failed. */
  readonly untested?: readonly Verdict[];
  /**
   * Properties that must check something in at least one run of a campaign, or else the campaign's verdict is unknown.
   * The value is the reason why the property checked nothing in this run, or null if it checked something.
   */
  readonly idle?: { readonly [property: string]: string | null };
  /** The reason why the run can get no verdict at all. The run is then unknown, and no property is reported. */
  readonly undecided?: Undecided | undefined;
  /** Sentences that are added to the reason if the run fails or is unknown. */
  readonly notes?: readonly string[];
  /**
   * For each property that blames certain calls: one list per call, with the add-ons and APIs that the simulator
   * refused during it.
   */
  readonly refusalsInBlamed?: RunActivity["refusalsInBlamed"];
};

/** Executes `step` inside the hooks of the run's extensions. The first extension's hook is the outermost. */
export function around<T>(run: Run, hookOf: (extension: Extension) => Around<T> | undefined, step: () => T): T {
  const hooks = run.extensions.flatMap((extension) => hookOf(extension) ?? []);
  const from = (i: number): T => (i < hooks.length ? hooks[i]!(run, () => from(i + 1)) : step());
  return from(0);
}

export function addedCallRecords(run: Run): CallRecord[] {
  return run.extensions.flatMap(({ callRecords }) => callRecords?.(run) ?? []);
}

/** Combines the findings of the run's extensions, in their order. */
export function findingsOf(run: Run): Required<Findings> {
  const all = run.extensions.flatMap((extension) => extension.findings?.(run) ?? []);
  return {
    verdicts: all.flatMap(({ verdicts = [] }) => verdicts),
    untested: all.flatMap(({ untested = [] }) => untested),
    idle: Object.assign({}, ...all.map(({ idle }) => idle)),
    undecided: all.find(({ undecided }) => undecided !== undefined)?.undecided,
    notes: all.flatMap(({ notes = [] }) => notes),
    refusalsInBlamed: Object.assign({}, ...all.map(({ refusalsInBlamed }) => refusalsInBlamed)),
  };
}
