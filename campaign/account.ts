/** The account of routes: which routes of an application a campaign has tested. Every report shows this one. */
import {
  type EpisodeReport,
  type Gap,
  gapRecordsOf,
  gapText,
  type KnownRoute,
  type KnownRoutes,
  UNTESTED,
} from "../run/episodes.ts";

export type RouteCoverage = {
  readonly route: string;
  readonly isWrite: boolean;
  /** `skipped`: untested by the user's choice. */
  readonly status: "tested" | "untested" | "skipped";
  /** Why it was not tested. */
  readonly reason?: string;
};

export type Account = {
  /** An untested write route makes the verdict unknown. */
  readonly mustCover: boolean;
  readonly routes: readonly RouteCoverage[];
  /** What the tests of the tested routes did not cover. */
  readonly gaps: readonly string[];
  readonly gapRecords?: readonly Gap[];
  readonly limits?: readonly string[];
  /** The data that comparisons left out. */
  readonly leftOut: readonly string[];
  /** Anomalies that fail no check. */
  readonly warnings: readonly string[];
};

type Work = {
  readonly episodes: EpisodeReport | undefined;
  /** False for a shard, or if flags leave out runs of episodes. */
  readonly plansAllEpisodes: boolean;
  readonly hasRandomRuns: boolean;
};

const NAMED_MAX = 5;

export function accountOf({ mustCover, all }: KnownRoutes, work: Work): Account {
  const { leftOut = [], notes = [] } = work.episodes ?? {};
  // Once flows reach behind a handler, their routes take its place.
  const handlers = all.filter((each) => each.hidesRoutes && coverageOf(each, work).status === "tested");
  const partial = handlers.filter(({ route }) => !route.includes(" mutation "));
  const gapRecords = [
    ...gapRecordsOf(work.episodes ?? {}),
    ...partial.map(({ route }) => ({
      subject: route,
      kind: "limit",
      reason: "it may have more routes than the flows send",
    })),
  ];
  return {
    mustCover,
    routes: all.filter((each) => !handlers.includes(each)).map((each) => coverageOf(each, work)),
    gaps: gapRecords.map(gapText),
    gapRecords,
    leftOut,
    warnings: notes,
  };
}

/** Why the verdict is unknown, with the next step. */
export function uncovered({ name, account }: { readonly name: string; readonly account?: Account }): string[] {
  const writes = account?.mustCover === true ? account.routes.filter(({ isWrite }) => isWrite) : [];
  const open = writes.filter(({ status }) => status === "untested").map(({ route }) => route);
  if (open.length === 0) return [];
  const entries = open.slice(0, NAMED_MAX).map((route) => JSON.stringify(UNTESTED + route));
  return [
    `${open.length} of ${writes.length} write routes of ${name} ${open.length === 1 ? "is" : "are"} untested. ` +
      "Supply a flow in which each changes data (docs/services/flows.md), or accept the gap in the scenario: " +
      `accept: [${entries.join(", ")}${open.length > NAMED_MAX ? ", …" : ""}]`,
  ];
}

function coverageOf(known: KnownRoute, { episodes, plansAllEpisodes, hasRandomRuns }: Work): RouteCoverage {
  const { route, isWrite, inEpisodes, gap, isAccepted } = known;
  const tested: RouteCoverage = { route, isWrite, status: "tested" };
  const untested = (reason: string, isChosen = isAccepted): RouteCoverage => ({
    ...tested,
    status: isChosen ? "skipped" : "untested",
    reason,
  });
  if (gap !== null) return untested(gap);
  if (inEpisodes.length === 0) {
    if (isWrite) return untested("only random runs send it, and they do not compare its effect");
    return hasRandomRuns ? tested : untested("only random runs send it");
  }
  const isOwn = (each: { readonly route: string }): boolean => inEpisodes.includes(each.route);
  const incomplete = episodes?.untested?.find(isOwn);
  if (incomplete !== undefined) return untested(incomplete.reason);
  if (episodes?.effective?.some((name) => inEpisodes.includes(name))) return tested;
  if (!plansAllEpisodes) return untested("this campaign leaves out episodes", true);
  return untested(episodes?.ineffective?.find(isOwn)?.reason ?? "its episodes did not run");
}
