/** The routes of an application's definition, each with the steps and requests that send it. */
import { type KnownRoute, type KnownRoutes, UNTESTED } from "../run/episodes.ts";
import { type Application, isWrite } from "./definition.ts";
import { isBehind, routeAmong } from "./discovery/routes.ts";
import { type Flow, isWriteStep, namesOf, type Step } from "./flows/flow.ts";
import { flowOfRequests } from "./flows/of-application.ts";
import { routeOfJob } from "./jobs/job-steps.ts";

export function knownRoutesOf(application: Application, flows: readonly Flow[]): KnownRoutes {
  const { skipped = {}, routes = {}, accept = [], mustCover = false, client } = application;
  const listed = { ...Object.fromEntries(Object.entries(skipped).map(([route, gap]) => [route, { gap }])), ...routes };
  const names = Object.keys(listed);
  const requested = client === undefined ? flowOfRequests(application).steps : [];
  const hasEpisodes = (step: Step): boolean =>
    application.episodes === true && (flows.length === 0 || !requested.includes(step));
  const sent = [...flows.flatMap(({ steps }) => steps), ...requested].flatMap((step) =>
    namesOf({ ...step, route: routeAmong(names, step) }).map((route, i) => ({ route, step, name: namesOf(step)[i]! })),
  );
  // A step that expects a refusal does not test its route.
  const working = sent.filter(({ step }) => (step.status ?? 200) < 400);
  const all = [...new Set([...names, ...working.map(({ route }) => route)])].map((route): KnownRoute => {
    const own = working.filter((each) => each.route === route);
    const behind = working.filter(
      (each) => isWriteStep(each.step) && !names.includes(each.route) && isBehind(route, each.route),
    );
    const steps = own.length > 0 ? own : behind;
    return {
      route,
      isWrite: own.length > 0 ? own.some(({ step }) => isWriteStep(step)) : isWrite(route.split(" ")[0]!),
      hidesRoutes: own.length === 0 && behind.length > 0,
      inEpisodes: steps.filter(({ step }) => hasEpisodes(step)).map(({ name }) => name),
      gap: steps.length > 0 ? null : (listed[route]?.gap ?? "no flow sends it"),
      isAccepted: accept.includes(UNTESTED + route),
    };
  });
  for (const job of application.jobs ?? []) {
    const route = routeOfJob(job);
    const gap = job.gap ?? (application.episodes === true ? null : "the scenario has no episodes");
    all.push({ route, isWrite: false, hidesRoutes: false, inEpisodes: [route], gap, isAccepted: false });
  }
  return { mustCover, all };
}
