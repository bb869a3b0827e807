import { beforeAll, expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { application } from "../../services/application.ts";
import { install } from "./install.fixture.ts";

beforeAll(() => install("tests/guests/dependencies"));

async function episodesOf(path, env) {
  const api = { entry: "./dependencies/claims.cjs", port: 80, env };
  const hosts = { db: { server: "postgres", engine: "seedbed" }, api };
  const requests = { [`POST /${path}`]: { body: { name: "$id" } } };
  const scenario = application({ name: "claims", hosts, requests, episodes: true });
  const { episodes, properties } = await run(scenario, { seed: "episodes/1" });
  expect(properties.filter(({ verdict }) => verdict === "unknown")).toEqual([]);
  expect(episodes.gaps).toEqual([]);
  return episodes;
}

test.each([
  ["simple", "duplicate rows in claims"],
  ["extended", "duplicate rows in claims"],
  ["seat", "two winners of POST /seat in seats"],
  ["link", "a repeated effect of POST /link: both get a new token"],
  ["key", "a response of POST /key with a value that seats.owner does not hold"],
])("POST /%s has %s, and its twin has no race", async (path, cause) => {
  expect((await episodesOf(path, {})).findings).toMatchObject([{ cause }]);
  const twin = await episodesOf(path, { FIXED: "1" });
  expect(twin).toMatchObject({ findings: [], notes: [], untested: [], effective: [`POST /${path}`] });
});

test("a lost extension of a deadline, which the waits of the confirmation hide, leaves its route untested", async () => {
  const { untested } = await episodesOf("extend", {});
  expect(untested).toEqual([
    { route: "POST /extend", kind: "suspensions", reason: expect.stringContaining("depends on the clock") },
  ]);
});
