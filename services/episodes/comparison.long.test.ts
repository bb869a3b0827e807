import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { application } from "../application.ts";

async function episodesOf(routes, { env = {}, ...more } = {}) {
  const hosts = { api: { entry: "../fixtures/data.cjs", port: 80, env } };
  const requests = Object.fromEntries(routes.map((route) => [route, {}]));
  const scenario = application({ name: "data", hosts, requests, episodes: true, ...more });
  const { episodes, properties } = await run(scenario, { seed: "episodes/1" });
  expect(properties.filter(({ verdict }) => verdict === "unknown")).toEqual([]);
  return { ...episodes, checks: episodes.findings.map(({ check }) => check) };
}

test.each(["log", "time", "virtual", "file"])(
  "the lost update of POST /%s is found, and none in its twin",
  async (path) => {
    expect((await episodesOf([`POST /${path}`])).checks).toEqual(["as-if-serial"]);
    const leftOut = path === "time" ? ["plans.until (as far as the clock differs)"] : expect.any(Array);
    expect(await episodesOf([`POST /${path}`], { env: { FIXED: "1" } })).toMatchObject({
      checks: [],
      notes: [],
      leftOut,
    });
  },
);

test.each([
  ["audit_log", ["PUT /audited"], "safe-to-retry"],
  ["sessions", ["POST /signup", "POST /login"], "all-or-nothing"],
])("a difference in %s is a warning, which the scenario can make a failure or accept", async (name, routes, check) => {
  const notes = [expect.stringContaining(`compare: ["${name}"]; to accept it, ignore: ["${name}"]`)];
  expect(await episodesOf(routes)).toMatchObject({ checks: [], notes });
  expect(await episodesOf(routes, { compare: [name] })).toMatchObject({ checks: [check], notes: [] });
  expect(await episodesOf(routes, { ignore: [name] })).toMatchObject({ checks: [], notes: [] });
});

test("a lost session is a failure if no request can create it", async () => {
  expect((await episodesOf(["POST /signup"])).checks).toEqual(["all-or-nothing"]);
});
