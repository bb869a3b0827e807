/** All that runs and campaigns know of an application under test. `services/` implements it. */
import type { EpisodeReport, EpisodeRuns, Gap } from "./episodes/episodes.ts";
import type { RealTime } from "./real-time/real-time.ts";
import type { Scenario } from "./scenario.ts";

export type Service = {
  /** Runs that a campaign has before its seeds (docs/services/episodes.md). */
  readonly episodes?: EpisodeRuns;
  readonly flows?: FlowRuns;
  /** Executes every run instead of the simulator. The scenario then has no nodes, clients or faults. */
  readonly realTime?: RealTime;
  /** What a campaign has tested, and whether that is enough to pass. */
  readonly verdictOf?: (evidence: Evidence) => Account;
};

/** The flows of an application, and the run in which `seedbed flows` sends some of them. */
export type FlowRuns = {
  readonly file: string;
  readonly names: readonly string[];
  readonly scenarioOf: (names: readonly string[]) => Scenario;
};

export type Evidence = {
  readonly episodes: EpisodeReport | undefined;
  /** False for a shard, or if flags leave out runs of episodes. */
  readonly plansAllEpisodes: boolean;
  readonly hasRandomRuns: boolean;
  /** The flows were only sent once, by `seedbed flows`. */
  readonly isWalk?: boolean;
};

export type RouteCoverage = {
  readonly route: string;
  readonly isWrite: boolean;
  /** `skipped`: untested by the user's choice. */
  readonly status: "tested" | "untested" | "skipped";
  /** Why it was not tested. */
  readonly reason?: string;
};

/** The account of routes (docs/services/account.md). Earlier versions stored none of the optional fields. */
export type Account = {
  /** An untested write route makes the verdict unknown. */
  readonly mustCover: boolean;
  readonly routes: readonly RouteCoverage[];
  /** What the tests of the tested routes did not cover. */
  readonly gaps: readonly string[];
  readonly gapRecords?: readonly Gap[];
  /** What no evidence can show. */
  readonly limits?: readonly string[];
  /** The data that comparisons left out. */
  readonly leftOut: readonly string[];
  /** Anomalies that fail no check. */
  readonly warnings: readonly string[];
  /** Why the evidence is not enough to pass, each with the next step. */
  readonly objections?: readonly string[];
};

/** A route of an application, before any run. */
export type KnownRoute = {
  readonly route: string;
  readonly isWrite: boolean;
  /** It is a handler, and flows send routes that lie behind it. */
  readonly hidesRoutes: boolean;
  /** The names under which episodes report its steps. */
  readonly inEpisodes: readonly string[];
  /** Why nothing sends it; null if something does. */
  readonly gap: string | null;
  readonly isAccepted: boolean;
};

/** @deprecated Fields of a scenario for programs written against 0.2.0. Seedbed reads only `service`. */
export type ReleasedFields = Pick<Service, "episodes" | "flows" | "realTime"> & {
  readonly routes?: { readonly mustCover: boolean; readonly all: readonly KnownRoute[] };
};

/** Copies the members of `service` to the released fields. One that a program has set itself replaces the member. */
export function withReleasedFields(scenario: Scenario): Scenario {
  const whole = { ...scenario.service, ...scenario };
  const fields = (["episodes", "flows", "realTime"] as const).filter((field) => field in whole);
  if (fields.length === 0) return scenario;
  const members = Object.fromEntries(fields.map((field) => [field, whole[field]]));
  return { ...scenario, ...members, service: { ...scenario.service, ...members } };
}
