/** How a run is executed and judged, besides its scenario and input. */
import type { YieldPolicy } from "../runtime/engine/barrier.ts";
import type { Behaviours } from "../sim/behaviours.ts";
import type { HostDiskOptions } from "../sim/disk/host-disk.ts";
import type { RealTimeOptions } from "./real-time/real-time.ts";

export type RunOptions = {
  readonly realTime?: RealTimeOptions;
  readonly isTracing?: boolean;
  /** With `isTracing`, also records message contents and the code that sent them. */
  readonly isTracingContents?: boolean;
  /** Verifies that messages are not modified and that `sync` handlers are synchronous. Does not change the digest. */
  readonly isDeepChecking?: boolean;
  /** With `isDeepChecking`, compares what guests share only now and then. A change is found, but not who made it. */
  readonly isSampling?: boolean;
  /** Adds real delays and garbage collection pressure to guests, to verify that the digest does not change. */
  readonly isDisturbed?: boolean;
  /** Set to false to see what the client history alone reveals. Default: true. */
  readonly hasMonitors?: boolean;
  /** Records the abstract states that the run visits. Does not change the digest. */
  readonly hasStates?: boolean;
  /** Continues after a monitor or an assertion is violated, to show what clients would observe. */
  readonly goesOnAfterMonitors?: boolean;
  /** Validates each step against the specification; by default, only against a project's own. Keeps a pass's digest. */
  readonly isValidating?: boolean;
  /** Checks only the specification, and skips monitors, history checks, assertions and liveness. */
  readonly isSpecificationAlone?: boolean;
  /** Makes the run unknown if none of the plan's faults is injected. */
  readonly mustStrike?: boolean;
  /** Lowers the scenario's limit on the number of events. */
  readonly eventsMax?: number;
  /** The share of `limits.checkerStepsMax` that the checks get, from 0 to 1. Default: 1. */
  readonly stepsShare?: number;
  /** A check of the history gives up after a tenth of its steps. Any other verdict is the usual one. Default: false. */
  readonly isCheckedBriefly?: boolean;
  /** Reports only this property if nothing fails. Used for shrunk runs, which are too small to test the others. */
  readonly soleProperty?: string;
  /** Skips work that cannot detect a violation of this property. Other verdicts of the run are not meaningful. */
  readonly soughtProperty?: string;
  /**
   * Stops the run after the events at this virtual time, in any phase, and returns the state of the nodes. The verdict
   * of a stopped run is not meaningful.
   */
  readonly untilUs?: number;
  /** Shortens the deadlines of conditions after healing. For attempts of shrinking, whose result is proved without it. */
  readonly patienceUs?: number;
  /** Overrides options of the scenario's disks, to see whether a failure depends on them. */
  readonly disk?: HostDiskOptions;
  /** Begins an operation only when no client has one open, unless it has `isConcurrent`. For control runs. */
  readonly isSerial?: boolean;
  /** The function of an endless loop that another run has shown. An event in it is stopped early. For shrinking. */
  readonly knownLoop?: string;
  readonly yieldPolicy?: YieldPolicy;
};

/** The options of one simulation. A confirming rerun may also carry options of its extension (reruns.ts). */
export type SimulationOptions = RunOptions & {
  /** Overrides behaviours that the world would take from the settings. */
  readonly worldBehaviours?: Partial<Behaviours>;
};
