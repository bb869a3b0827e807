/**
 * Corrects two things that imported requests often leave uncertain: the prefix of their paths, which is often in a
 * variable without a value, and the response field that holds a token or an id.
 */
import type { PlainJson } from "../../checkers/history.ts";
import { type Flow, methodOf, pathOf, REFERENCE, type Step } from "../flows/flow.ts";
import { matches } from "./routes.ts";

const FIELDS_MAX = 1_000;

/**
 * Returns the flow with each path's prefix changed so that the path matches one of `routes`. If several changes work
 * for a step, it gets the change that works for the most steps.
 */
export function withFittingPaths(flow: Flow, routes: readonly string[]): Flow {
  const choices = flow.steps.map((step) => changesOf(step, routes));
  const votes = new Map<string, number>();
  for (const change of choices.flatMap((each) => [...each.keys()])) votes.set(change, (votes.get(change) ?? 0) + 1);
  const steps = flow.steps.map((step, i) => {
    const [best] = [...choices[i]!].sort(([x], [y]) => votes.get(y)! - votes.get(x)!);
    return best === undefined ? step : { ...step, request: best[1] };
  });
  return { ...flow, steps };
}

/**
 * Returns the step with each reference to a missing response field redirected to a field with a similar name. `bodies`
 * holds the earlier response bodies by step name.
 */
export function withFittingFields(step: Step, bodies: ReadonlyMap<string, PlainJson>): Step {
  const fitted = (whole: string, name: string, part: string, path: string): string => {
    const paths = part === "body" ? pathsIn(bodies.get(name) ?? null) : [];
    const isThere = paths.some((each) => each === path || each.startsWith(`${path}.`));
    const similar = isThere ? undefined : similarTo(path, paths);
    return similar === undefined ? whole : `{{${name}.body${similar}}}`;
  };
  return JSON.parse(JSON.stringify(step).replace(REFERENCE, fitted)) as Step;
}

/**
 * Returns the variants of a step's request that match a route, keyed by the change of prefix. The unchanged request
 * comes first, with the key "", if it matches.
 */
function changesOf(step: Step, routes: readonly string[]): Map<string, string> {
  const changes = new Map<string, string>();
  if (routes.some((route) => matches(route, step.request))) changes.set("", step.request);
  // Also try removing a leading /api or /v1, which may belong to a proxy or to an older version of the service.
  for (const removed of ["", ...(/^\/(?:api|v\d+)(?:\/v\d+)?(?=\/)/.exec(pathOf(step)) ?? [])]) {
    const rest = pathOf(step).slice(removed.length);
    const count = rest.replace(/\/?(?:\?.*)?$/, "").split("/").length - 1;
    for (const route of rest.startsWith("/") && count > 0 ? routes : []) {
      const segments = route
        .slice(route.indexOf(" ") + 1)
        .replace(/\/$/, "")
        .split("/");
      const prefix = segments.slice(0, -count).join("/");
      const request = `${methodOf(step)} ${prefix}${rest}`;
      const isByName = !segments.slice(-count).every((each) => each.includes(":"));
      if (prefix !== removed && !prefix.includes(":") && isByName && matches(route, request))
        changes.set(`${removed} ${prefix}`, request);
    }
  }
  return changes;
}

/** Returns the paths of the strings and numbers in a body, the shallowest first. Each path begins with a dot. */
function pathsIn(body: PlainJson): string[] {
  const queue: [string, PlainJson][] = [["", body]];
  for (const [path, value] of queue)
    if (typeof value === "object" && value !== null)
      for (const entry of Object.entries(value))
        if (queue.length < FIELDS_MAX && /^[\w$-]+$/.test(entry[0])) queue.push([`${path}.${entry[0]}`, entry[1]]);
  return queue.filter(([, value]) => typeof value === "string" || typeof value === "number").map(([path]) => path);
}

function similarTo(wanted: string, paths: readonly string[]): string | undefined {
  const keyOf = (path: string): string => path.split(".").at(-1)!.toLowerCase().replace(/[_-]/g, "");
  const key = keyOf(wanted);
  const isRefresh = (path: string): boolean => /refresh/i.test(path);
  if (/token|jwt|bearer|auth/.test(key)) {
    const tokens = paths.filter((path) => /(?:token|jwt|access|refresh)$/.test(keyOf(path)));
    return tokens.find((path) => isRefresh(path) === isRefresh(wanted) && !/[cx]srf/i.test(path));
  }
  const same = paths.find((path) => keyOf(path) === key);
  return same ?? (key === "id" ? paths.find((path) => keyOf(path).endsWith("id")) : undefined);
}
