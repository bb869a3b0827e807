/** Where the application of an episode runs: on simulated hosts, or as real processes. */
import type { Store, StoreContext } from "../../servers/store.ts";
import type { Step } from "../flows/flow.ts";
import type { HttpRequest, Pending } from "../flows/http.ts";
import type { JobSteps } from "../jobs/job-steps.ts";
import type { OutsideService } from "../outside/service.ts";
import type { FileContext } from "./file-store.ts";
import type { Message } from "./tap.ts";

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
  /** Present if time is real. */
  readonly pace?: Pace;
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

/** In real time, silence does not mean that a program waits, and waiting is not free. */
export type Pace = {
  /** The wait after a fault before a finding is confirmed. All other waits after faults are short. */
  readonly patienceUs: number;
  /** How long a program may take to start again. */
  readonly restartUs: number;
  /** The holds that have shown something, and what they have shown. A confirmation goes by them. */
  readonly suspects: Set<string>;
  /** Waits until the programs have finished their work, or the condition is true. */
  untilQuiet(isDone: () => boolean): Promise<void>;
  /** Waits for at least this long, and until the pollers have seen the data. */
  untilPolled(durationUs: number): Promise<void>;
  /** Waits until B is done, or known to wait for the held A. False after a timeout. `usual`: what B sends alone. */
  untilBlocked(isDone: () => boolean, usual: readonly Message[]): Promise<boolean>;
  /** Waits, and learns what the programs do after the last response or, before the first one, by themselves. */
  observe(durationUs: number): Promise<void>;
  /** Why a request with these messages cannot be tested; null if it can. */
  objectionTo(messages: readonly Message[]): string | null;
};
