/** The interface through which runs and campaigns use an application under test. `services/` implements it. */
import type { EpisodeReport, EpisodeRuns, Gap } from "./episodes/episodes.ts";
import type { RealTime } from "./real-time.ts";
import type { Scenario } from "./scenario.ts";

export type Service = {
  /** The runs of episodes, which a campaign executes before its random seeds (docs/services/episodes.md). */
  readonly episodes?: EpisodeRuns;
  readonly flows?: FlowRuns;
  /**
   * If present, executes every run with real processes instead of the simulator. The scenario then has no nodes,
   * clients or faults.
   */
  readonly realTime?: RealTime;
  /** Returns an account of which routes a campaign has tested, and whether that is enough to pass. */
  readonly verdictOf?: (evidence: Evidence) => Account;
};

/**
 * The flows (request sequences) of an application. `scenarioOf` returns the scenario with which `seedbed flows` sends
 * the named flows.
 */
export type FlowRuns = {
  readonly file: string;
  readonly names: readonly string[];
  readonly scenarioOf: (names: readonly string[]) => Scenario;
};

export type Evidence = {
  readonly episodes: EpisodeReport | undefined;
  /** True if the campaign includes every run of episodes. False for a shard, or if flags exclude some. */
  readonly plansAllEpisodes: boolean;
  readonly hasRandomRuns: boolean;
  /** True if the flows were only sent once, by `seedbed flows`, and not tested in a campaign. */
  readonly isWalk?: boolean;
};

export type RouteCoverage = {
  readonly route: string;
  readonly isWrite: boolean;
  /** Whether the route was tested. "skipped" means that the user chose not to test it. */
  readonly status: "tested" | "untested" | "skipped";
  /** Why the route was not tested. */
  readonly reason?: string;
};

/**
 * A campaign's record of which routes of an application it tested (docs/services/account.md). Earlier versions stored
 * none of the optional fields.
 */
export type Account = {
  /** If true, an untested write route makes the campaign's verdict unknown. */
  readonly mustCover: boolean;
  readonly routes: readonly RouteCoverage[];
  /** Descriptions of what remains uncovered in the routes that were tested. */
  readonly gaps: readonly string[];
  readonly gapRecords?: readonly Gap[];
  /** Limitations of the testing method, which no further runs could remove. */
  readonly limits?: readonly string[];
  /** The data that was excluded when the results of episodes were compared. */
  readonly leftOut: readonly string[];
  /** Anomalies that fail no check. */
  readonly warnings: readonly string[];
  /** The reasons why the campaign has not tested enough to pass, each with the next step for the user. */
  readonly objections?: readonly string[];
};

/** A route of an application, as it is known before any run. */
export type KnownRoute = {
  readonly route: string;
  readonly isWrite: boolean;
  /** True if the route is a catch-all handler, and flows request more specific routes that it serves. */
  readonly hidesRoutes: boolean;
  /** The names under which episodes report the flow steps that request this route. */
  readonly inEpisodes: readonly string[];
  /** Why no flow requests the route, or null if a flow does. */
  readonly gap: string | null;
  readonly isAccepted: boolean;
};
