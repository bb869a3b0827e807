/**
 * Lists what an application is known to have according to its definition: its routes, each with the steps that send it,
 * and its jobs.
 */
import type { KnownRoute } from "../run/service.ts";
import { type Application, isServer, isWrite } from "./definition.ts";
import { isBehind, routeAmong } from "./discovery/routes.ts";
import { type Flow, isWriteStep, namesOf, type Step } from "./flows/flow.ts";
import { flowOfRequests } from "./flows/of-application.ts";
import { isJob, routeOfJob } from "./jobs/job-steps.ts";
import { PORT, UNTESTED } from "./gaps.ts";
import type { Known } from "./verdict.ts";

/**
 * The limits of the test method, for the route report. A pass says nothing about these cases, and no run can show
 * whether the application has them.
 */
const LIMITS: readonly string[] = [
  "code that did not run is not tested, even in a tested route or job: a branch that depends on a parameter, a header, stored data, a counter, the date or a variable",
  "nor is a GET that writes only sometimes, a route behind a flag or hidden by middleware, a timer that did not fire, or a handler of a signal",
  "only two requests of one flow are raced, and memory is not compared; races through variables that two routes share need --exhaustive",
];

export function knownOf(application: Application, flows: readonly Flow[]): Known {
  const {
    name,
    skipped = {},
    routes = {},
    accept = [],
    acceptGaps = [],
    jobs = [],
    needsEvidence,
    client,
  } = application;
  const listed = { ...Object.fromEntries(Object.entries(skipped).map(([route, gap]) => [route, { gap }])), ...routes };
  const names = Object.keys(listed);
  const requested = client === undefined ? flowOfRequests(application).steps : [];
  const hasEpisodes = (step: Step): boolean =>
    application.episodes === true && (flows.length === 0 || needsEvidence === true || !requested.includes(step));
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
      isWrite:
        own.length > 0
          ? own.some(({ step }) => isWriteStep(step))
          : isWrite(route.split(" ")[0]!) && !isJob({ route }) && !route.startsWith(PORT),
      hidesRoutes: own.length === 0 && behind.length > 0,
      inEpisodes: steps.filter(({ step }) => hasEpisodes(step)).map(({ name }) => name),
      gap: steps.length > 0 ? null : (listed[route]?.gap ?? "no flow sends it"),
      isAccepted: accept.includes(UNTESTED + route),
    };
  });
  for (const job of jobs) {
    const route = routeOfJob(job);
    const gap = job.gap ?? (application.episodes === true ? null : "the scenario has no episodes");
    all.push({
      route,
      isWrite: false,
      hidesRoutes: false,
      inEpisodes: [route],
      gap,
      isAccepted: accept.includes(UNTESTED + route),
    });
  }
  // Undecoded SMTP traffic hides no race: mails commute, and a request is suspended at its next database message
  // anyway.
  const mailHosts = Object.entries(application.hosts).filter(([, host]) => isServer(host) && host.server === "smtp");
  const harmless = [
    ...mailHosts.map(([subject]) => ({ subject, kind: "traffic" })),
    ...jobs.filter(({ isHarmless }) => isHarmless).map((job) => ({ subject: routeOfJob(job), kind: "jobs" })),
  ];
  const rule = needsEvidence ? "evidence" : application.mustCover ? "routes" : "none";
  return { name, rule, routes: all, accept, acceptGaps, harmless, limits: needsEvidence ? LIMITS : [] };
}
