/** What a campaign is given, and what it tells while it runs. */
import type { ValidationMode } from "../run/validation.ts";
import type { Cataloged } from "./catalog.ts";
import type { Elsewhere } from "./crew.ts";
import type { FailureDetails } from "./protocol.ts";
import type { RunLine } from "./run-line.ts";
import type { PlannedRun, RunPlan } from "./run-plan.ts";
import type { ScenarioPlace } from "./scenario-place.ts";
import type { Store } from "./store.ts";

export type CampaignOptions = {
  readonly scenarios: readonly Cataloged[];
  /** All of them, or a plan that makes them one by one (planRuns). */
  readonly runs: readonly PlannedRun[] | RunPlan;
  /** Lines of an interrupted campaign: their runs are not done again. */
  readonly finished?: Iterable<RunLine>;
  readonly base: string | null;
  readonly seedsText: string;
  /**
   * The seeds were asked for one by one: a campaign that ends before one of them was run has not held. Default: false.
   */
  readonly isExact?: boolean;
  /** Nobody asked for a number of seeds: those that are left at the end are not missed, and `total` is infinite. */
  readonly isEndless?: boolean | undefined;
  readonly workers: number;
  readonly runMsMax?: number;
  readonly residentMbMax?: number;
  readonly timeLimitMs?: number;
  readonly failuresMax?: number;
  /** Hands out no run once the next is expected to show fewer new things than this (novelty.ts). */
  readonly newPerRunMin?: number;
  readonly isVerifyingAll?: boolean;
  /** False: leave the monitors out. */
  readonly hasMonitors?: boolean;
  /**
   * The plan of the runs was given to see it at work: a scenario in none of whose runs it struck makes the campaign
   * unknown.
   */
  readonly isPlanGiven?: boolean;
  /** Which runs are validated against the specification of their scenario. Default: a sample. */
  readonly validation?: ValidationMode;
  readonly store: Store | null;
  /** Recorded in every repro: the planted bug that the scenarios were built with. */
  readonly bug?: { readonly id: string; readonly patch: string };
  readonly execPath?: string;
  /** Executes the runs; default: `workers` processes here. What is executed again, and for traces, always is there. */
  readonly elsewhere?: Elsewhere;
  readonly onEvent?: (event: CampaignEvent) => void;
  /** Ends the campaign when it fires; results so far are kept. */
  readonly signal?: AbortSignal;
};

/** The options that determine how the runs are executed and when the campaign stops. */
export type RunningOptions = Pick<
  CampaignOptions,
  | "workers"
  | "timeLimitMs"
  | "runMsMax"
  | "failuresMax"
  | "newPerRunMin"
  | "isVerifyingAll"
  | "hasMonitors"
  | "validation"
>;

export type CampaignEvent =
  | { readonly type: "run"; readonly line: RunLine; readonly done: number; readonly total: number }
  | {
      readonly type: "failure";
      readonly line: RunLine;
      readonly details: FailureDetails;
      /** Where the scenario stands, when it is one of the user's. */
      readonly place?: ScenarioPlace;
    }
  | { readonly type: "divergence"; readonly scenario: string; readonly seed: string; readonly difference: string }
  | { readonly type: "notice"; readonly message: string };
