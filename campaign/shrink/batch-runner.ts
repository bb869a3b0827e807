/** The interface through which the shrinker executes its candidate inputs. */
import type { PoolResult } from "../workers/pool.ts";
import type { Job } from "../workers/protocol.ts";
import type { RunInput } from "../../run/result.ts";

/** The scenario and the run options with which a failure is executed again. */
export type RunsAs = Pick<
  Job,
  | "scenario"
  | "runMsMax"
  | "isValidating"
  | "goesOnAfterMonitors"
  | "eventsMax"
  | "stepsShare"
  | "soleProperty"
  | "soughtProperty"
  | "untilUs"
  | "patienceUs"
  | "disk"
  | "isSerial"
  | "knownLoop"
>;

/** Executes batches of run inputs in parallel. */
export type BatchRunner = {
  /** The number of inputs that can run at the same time. */
  readonly workers: number;
  /** Runs the inputs, and returns their results in the same order. A result is undefined if the run was cancelled. */
  run(as: RunsAs, inputs: readonly RunInput[]): Promise<readonly (PoolResult | undefined)[]>;
};
