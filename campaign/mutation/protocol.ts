/** The JSON messages between a mutation test and its runner processes. */
import type { RunResult, RunVerdict } from "../../run/result.ts";
import type { ScenarioRef } from "../catalog.ts";
import type { Job } from "../workers/protocol.ts";

export type Request =
  | { readonly type: "load"; readonly scenario: ScenarioRef }
  | { readonly type: "run"; readonly job: Omit<Job, "id"> };

/** A runner's response to a request. For a "load" request, the verdict "held" means success. */
export type Outcome = {
  /**
   * The run's verdict, or why there is none: an exception outside the run or an exit of the process ("error"), or an
   * exceeded limit ("timeout", "memory").
   */
  readonly verdict: RunVerdict | "error" | "timeout" | "memory";
  readonly digest: string | null;
  /** The hash of each guest's files. */
  readonly programs?: RunResult["programs"];
  /** The properties that caused a verdict other than "held", each with the start of its reason. */
  readonly properties: readonly { readonly name: string; readonly reason: string }[];
  /** Processor time of the runner since its previous outcome. */
  readonly cpuMs: number;
  /** A pair for each mutant whose code was reached: the mutant's number, and how often it was reached. */
  readonly hits: readonly (readonly [number, number])[];
  /** The indexes of the instrumented files that this process loaded for the first time during the request. */
  readonly loaded: readonly number[];
};

export type FromRunner = "ready" | Outcome;
