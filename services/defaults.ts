/**
 * Turns on those checks of an application that need no configuration, so that a definition written by hand is tested
 * like one that `seedbed try` generates. A field that the definition sets keeps its value.
 */
import { type Application, hasSharedData, isServer, isWrite, routeOf } from "./definition.ts";

type Switch =
  | "episodes"
  | "searchesStates"
  | "spareReplica"
  | "needsEvidence"
  | "comesToRest"
  | "longOutages"
  | "aimsFaults";

export function withDefaultChecks(given: Application): Application & Required<Pick<Application, Switch>> {
  const { hosts, checks = [], episodes = hasEpisodesByDefault(given) } = given;
  const hasDatabase = Object.values(hosts).some((host) => isServer(host) || host.sqlite !== undefined);
  return {
    ...given,
    episodes,
    searchesStates: given.searchesStates ?? episodes,
    spareReplica: given.spareReplica ?? (episodes && hasSharedData(hosts)),
    // By default, `needsEvidence` makes a campaign pass only if episodes have tested a write or a job. Leave it off if
    // the test has its own criterion: `mustCover`, or `checks` of the history, which also cover writes to memory.
    needsEvidence: given.needsEvidence ?? (episodes && checks.length === 0 && given.mustCover === undefined),
    comesToRest: given.comesToRest ?? !hasDatabase,
    longOutages: given.longOutages ?? true,
    aimsFaults: given.aimsFaults ?? true,
  };
}

/** True if episodes have something to test: flows, or HTTP requests with a job or a write that is meant to succeed. */
export function hasEpisodesByDefault({ flows, client, requests = {}, jobs = [], mustWrite }: Application): boolean {
  if (mustWrite === false) return false;
  if (flows !== undefined) return true;
  const methods = client === undefined ? Object.keys(requests).flatMap((name) => routeOf(name)?.method ?? []) : [];
  return methods.some(isWrite) || (methods.length > 0 && jobs.length > 0);
}
