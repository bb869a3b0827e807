/** What a mutation test and its runner processes say to each other; all of it JSON. */
import type { RunResult, RunVerdict } from "../../run/result.ts";
import type { ScenarioRef } from "../catalog.ts";
import type { Job } from "../workers/protocol.ts";

export type Request =
  | { readonly type: "load"; readonly scenario: ScenarioRef }
  | { readonly type: "run"; readonly job: Omit<Job, "id"> };

/** The result of a request. A scenario that loads has "held". */
export type Outcome = {
  /** Besides the verdicts of a run: something was thrown outside of it, or the process ended or was killed. */
  readonly verdict: RunVerdict | "error" | "timeout" | "memory";
  readonly digest: string | null;
  /** The hash of each guest's files. */
  readonly programs?: RunResult["programs"];
  /** The properties that decided a verdict other than "held", each with the start of its reason. */
  readonly properties: readonly { readonly name: string; readonly reason: string }[];
  /** Processor time of the runner since its previous outcome. */
  readonly cpuMs: number;
  /** For each mutant that was reached: its number, and how often. */
  readonly hits: readonly (readonly [number, number])[];
  /** The numbers of the files that were loaded for the first time. */
  readonly loaded: readonly number[];
};

export type FromRunner = "ready" | Outcome;
