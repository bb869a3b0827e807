import { expect, test } from "vitest";
import { accountLines } from "../cli/report/account.ts";
import { actionsIn, endsAs, writesIn } from "./discovery/unsent.ts";
import { knownOf } from "./known-routes.ts";
import { verdictOf } from "./verdict.ts";

function accountOf(definition, requests, episodes, plansAllEpisodes = true) {
  const steps = requests.map((request) => (typeof request === "string" ? { request } : request));
  const known = knownOf({ name: "a", hosts: { mail: { server: "smtp" } }, episodes: true, ...definition }, [{ steps }]);
  return verdictOf(known, { episodes, plansAllEpisodes, hasRandomRuns: false });
}

function accounted(definition, requests, episodes, plansAllEpisodes = true) {
  const account = accountOf({ mustCover: true, ...definition }, requests, episodes, plansAllEpisodes);
  return { lines: accountLines(account), isUnknown: account.objections.length > 0 };
}

const [A, B, JOB] = ["POST /a", "GET /b", "JOB sweep"];
const gap = (kind, subject = A) => ({ gapRecords: [{ subject, kind, reason: "why" }] });
const incomplete = (...kinds) => ({ untested: kinds.map((kind) => ({ route: A, kind, reason: "why" })) });
const job = (fields = {}) => ({ jobs: [{ name: "sweep", ...fields }] });
const NOTHING = "no write and no job";

// By default, the flow has A, and its episodes have tested it. The last column is for a scenario with `mustCover`.
test.each([
  ["a tested write", {}, {}, [], false],
  ["a program that never listens", { flow: [] }, {}, [NOTHING], false],
  ["its routes", { flow: [], routes: { [A]: { gap: "no port" } } }, {}, [NOTHING, "routes"], true],
  ["its routes, accepted", { flow: [], routes: { [A]: {} }, acceptGaps: ["routes"] }, {}, [NOTHING], false],
  ["episodes without evidence", {}, { effective: [] }, [NOTHING, "routes"], true],
  ["a read alone", { flow: [B] }, { effective: [B] }, [NOTHING], false],
  ["a GET that writes", { flow: [B] }, { effective: [B], writing: [B] }, [], false],
  ["a GET whose effect is unknown", { routes: { [B]: { gap: "404" } } }, {}, ["reads"], false],
  ["a tested job alone", { flow: [], ...job() }, { effective: [JOB] }, [], false],
  ["a job without evidence", job(), {}, ["jobs"], false],
  ["a job without work", job({ gap: "none" }), {}, ["jobs"], false],
  ["an accepted job", { ...job(), accept: [`untested: ${JOB}`] }, {}, [], false],
  ["a job without shared data", job({ gap: "none", isHarmless: true }), {}, [], false],
  ["a consumer without messages", { routes: { "JOB consumer of c": { gap: "none" } } }, {}, ["jobs"], false],
  ["a second port", { routes: { "PORT 9100": { gap: "none" } } }, {}, ["ports"], false],
  ["an accepted port", { routes: { "PORT 9100": { gap: "none" } }, accept: ["untested: PORT 9100"] }, {}, [], false],
  ["a run that was cut short", { acceptGaps: ["routes"] }, incomplete("unfinished"), [NOTHING, "unfinished"], true],
  ["schedules beyond the budget", {}, gap("budget"), ["budget"], false],
  ["an accepted kind", { acceptGaps: ["budget"] }, gap("budget"), [], false],
  ["another accepted kind", { acceptGaps: ["data"] }, gap("budget"), ["budget"], false],
  ["an accepted subject", { accept: [`untested: ${A}`] }, gap("budget"), [], false],
  ["a missed suspension at a read", {}, gap("suspensions"), ["suspensions"], false],
  ["one at the only write", {}, incomplete("suspensions"), [NOTHING, "suspensions"], true],
  ["a second reason", { acceptGaps: ["budget"] }, incomplete("budget", "data"), [NOTHING, "data"], false],
  ["a route with a finding", {}, { effective: [], failing: [A] }, [], false],
  ["a limit of the method", {}, gap("limit"), [], false],
  ["undecoded mail", {}, gap("traffic", "mail"), [], false],
  ["undecoded SQL", {}, gap("traffic", "db"), ["traffic"], false],
  ["a kind that is not listed", {}, gap("new"), ["new"], false],
  ["a gap without a record", {}, { gaps: ["stored by an earlier version"] }, ["other"], false],
])("%s", (_, { flow = [A], ...definition }, given, objections, isUnknownBefore) => {
  const episodes = { effective: [A], ...given };
  const account = accountOf({ ...definition, needsEvidence: true }, flow, episodes);
  expect(account.objections.map((each) => /kind "(\w+)"/.exec(each)?.[1] ?? each.slice(0, NOTHING.length))).toEqual(
    objections,
  );
  expect(accounted(definition, flow, episodes).isUnknown).toBe(isUnknownBefore);
  expect(accountOf(definition, flow, episodes).objections).toEqual([]);
});

test("a shard needs no evidence for the episodes that it leaves out", () => {
  expect(accountOf({ needsEvidence: true }, [A], undefined, false).objections).toEqual([]);
  expect(accountOf({ needsEvidence: true }, [B], undefined, false).objections).toHaveLength(1);
});

test("the sources show routes and actions", () => {
  const source = `app.post("/a/:id", f);\n// app.put("/old", f);\naxios.post("/other", body); request(app).post("/t");
    @Controller("users") class C { @Patch(":id") f() {} @Post() g() {} }`;
  expect(writesIn([source])).toEqual(["POST /a/:id", "PATCH /users/:id", "POST /users"]);
  const routes = ["POST /api/a/7?x=1", "PUT /a/7", "POST /a", "POST /b/7"];
  expect(routes.filter((route) => endsAs(route, "POST /a/:id"))).toEqual([routes[0]]);
  const handler = `const { op } = req.body; if (op === "add" || row.type === "own") {} switch (req.params.action) { case "pay": }`;
  expect(actionsIn(handler)).toEqual(["op=add", "action=pay"]);
});

test("each route is tested, untested with a reason, or skipped", () => {
  const routes = { "PUT /a/:id": { gap: "404" }, "POST /b": { gap: "401" }, "POST /c": {} };
  const episodes = {
    effective: ["PUT /a/1", "POST /e"],
    ineffective: [{ route: "POST /d", reason: "no change" }],
    untested: [{ route: "POST /e", reason: "no hold" }],
    leftOut: ["t.a (noise)", "t.b (noise)"],
    notes: ["odd"],
  };
  const steps = ["PUT /a/1", { request: "POST /c", status: 403 }, "POST /d", "POST /e", "POST /f"];
  expect(accounted({ routes, accept: ["untested: POST /b"] }, steps, episodes)).toEqual({
    isUnknown: true,
    lines: [
      "write routes: 1 of 6 tested, 4 untested, 1 skipped",
      "  skipped   POST /b  401",
      "  untested  POST /c  no flow sends it",
      "  untested  POST /d  no change",
      "  untested  POST /e  no hold",
      "  untested  POST /f  its episodes did not run",
      "not compared: t.a, t.b (noise)",
      "warning: odd",
    ],
  });
});

test("a scenario without mustCover prints its gaps, and passes", () => {
  expect(accounted({ mustCover: undefined, skipped: { "POST /b": "401" } }, [], {})).toEqual({
    isUnknown: false,
    lines: ["write routes: 0 of 1 tested, 1 untested", "  untested  POST /b  401"],
  });
});

test("leaving out episodes excuses only the routes that flows send", () => {
  expect(accounted({}, ["POST /a"], undefined, false).isUnknown).toBe(false);
  expect(accounted({ routes: { "POST /b": {} } }, ["POST /a"], undefined, false).isUnknown).toBe(true);
});

const graphql = (query) => ({ request: "POST /g", body: { query } });

test.each([
  ["ALL /api/*", "POST /api/new", false],
  ["ALL /*", "POST /api/new", false],
  ["ALL /api/*", "GET /api/new", true],
  ["ALL /api/*", "POST /apiary", true],
  ["POST /g", graphql("mutation { a }"), false],
  ["POST /g", graphql("{ a }"), true],
  ["POST /* mutation a", graphql("mutation { a }"), false],
  ["POST /* mutation b", graphql("mutation { a }"), true],
])("the gap %s stays open after the step %j: %s", (handler, step, isOpen) => {
  const routes = { [handler]: { gap: "hidden" }, "POST /api/known": {} };
  const effective = ["POST /api/known", "POST /g mutation a", "POST /g query a", step];
  expect(accounted({ routes }, ["POST /api/known", step], { effective }).isUnknown).toBe(isOpen);
});
