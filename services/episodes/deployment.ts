/** The interface through which episodes control an application, on simulated hosts or as real processes. */
import type { Store, StoreContext } from "../../servers/store.ts";
import type { Step } from "../flows/flow.ts";
import type { HttpRequest, Pending } from "../flows/http.ts";
import type { JobSteps } from "../jobs/job-steps.ts";
import type { OutsideService } from "../outside/service.ts";
import type { FileContext } from "./file-store.ts";
import type { Pace } from "./pace.ts";

export type Deployment = {
  readonly programs: readonly string[];
  readonly servers: readonly string[];
  /** Whether all programs can serve requests. */
  readonly isUp: boolean;
  /** Describes what the application's start is still waiting for. Used as the error message if it does not start. */
  readonly pending: string;
  readonly outside?: OutsideService | null;
  readonly jobSteps?: JobSteps;
  /**
   * Starts a second replica of the step's program, or stops that replica if `step` is null. Absent if none is allowed.
   */
  readonly setSpare?: (step: Step | null) => void;
  readonly pace: Pace;
  /**
   * True if invariants check the programs' in-memory state. The programs are then restarted whenever their stored data
   * is restored, so that their memory matches that data.
   */
  readonly hasInvariants?: boolean;
  /**
   * Registers listeners. `onCrash` is called when a program exits by itself, and `onDown` whenever one ends, also by a
   * kill.
   */
  watch(onCrash: (name: string, reason: string) => void, onDown: (name: string) => void): void;
  stores(context: StoreContext & FileContext): Store[];
  replicasOf(step: Step): readonly string[];
  /** Sends a step's request to a replica of its program. `replica` counts from 0, modulo the number of replicas. */
  send(step: Step, request: HttpRequest, replica: number): Pending;
  kill(names: readonly string[]): Promise<void>;
  /**
   * Starts these hosts. `isFresh` means that the data has been restored, so the programs' files should be reset too.
   */
  boot(names: readonly string[], isFresh: boolean): Promise<void>;
};
