import { expect, test } from "vitest";
import { accountLines } from "../report/account.ts";
import { knownRoutesOf } from "../../services/known-routes.ts";
import { accountOf, uncovered } from "../../campaign/account.ts";

function accounted(definition, requests, episodes, plansAllEpisodes = true) {
  const steps = requests.map((request) => (typeof request === "string" ? { request } : request));
  const routes = knownRoutesOf({ episodes: true, mustCover: true, ...definition }, [{ steps }]);
  const account = accountOf(routes, { episodes, plansAllEpisodes, hasRandomRuns: false });
  return { lines: accountLines(account), isUnknown: uncovered({ name: "a", account }).length > 0 };
}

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
