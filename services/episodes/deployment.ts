/** Where the application of an episode runs: on simulated hosts, or as real processes. */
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
  /** What a start that does not finish waits for. */
  readonly pending: string;
  readonly outside?: OutsideService | null;
  readonly jobSteps?: JobSteps;
  /** Starts a second replica of the step's program, or with null ends it. */
  readonly setSpare?: (step: Step | null) => void;
  readonly pace: Pace;
  /** `onCrash` is for a program that ends by itself, and `onDown` for every end. */
  watch(onCrash: (name: string, reason: string) => void, onDown: (name: string) => void): void;
  stores(context: StoreContext & FileContext): Store[];
  replicasOf(step: Step): readonly string[];
  /** `replica` counts from 0, and wraps around. */
  send(step: Step, request: HttpRequest, replica: number): Pending;
  kill(names: readonly string[]): Promise<void>;
  /** With `isFresh`, the data has been restored, so the programs' files should be as well. */
  boot(names: readonly string[], isFresh: boolean): Promise<void>;
};
