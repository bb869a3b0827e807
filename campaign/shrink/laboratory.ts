/** Where the candidates of a shrinker are run. */
import type { PoolResult } from "../workers/pool.ts";
import type { Job } from "../workers/protocol.ts";
import type { RunInput } from "../../run/result.ts";

/** How the failure was recorded, and so how it is run again. */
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

/** Who runs the candidates. */
export type Laboratory = {
  /** How many are run at once. */
  readonly workers: number;
  /** The results in the order of the inputs; undefined where the search was ended before. */
  run(as: RunsAs, inputs: readonly RunInput[]): Promise<readonly (PoolResult | undefined)[]>;
};
