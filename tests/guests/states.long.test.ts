import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { EngineChoice } from "../../cli/try/engine.ts";
import { prepare } from "../../cli/try/prepare.ts";
import { run } from "../../run/execute.ts";
import { application } from "../../services/application.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { readPage, repository } from "../docs/pages.ts";
import { install } from "./install.fixture.ts";

const PARTS = "attempts,funds,quota,seats,owners,cycle,machine";

beforeAll(() => {
  install("scenarios/guests/programs");
  const files = {
    "package.json": { name: "club", main: "club.cjs" },
    "club.cjs": readPage("tests/guests/programs/club.cjs"),
  };
  process.chdir(folderWith(files));
  fs.symlinkSync(path.join(repository, "scenarios/guests/programs/node_modules"), "node_modules");
  const args = { programs: [], replicas: [], env: [`PARTS=${PARTS}`], setup: [], files: [], durable: false };
  prepare(args, { out: () => {}, err: () => {}, command: String }, new EngineChoice("seedbed"), false);
});
afterAll(() => process.chdir(repository));

/** Runs only the search of one route of the discovered flow. */
async function searched(key, env = {}, flows = path.resolve("club.flows.json")) {
  const step = JSON.parse(fs.readFileSync(flows, "utf8")).flows[0].steps.findIndex(({ route }) => route === key);
  const api = { entry: path.resolve("club.cjs"), port: 80, env: { PARTS, ...env } };
  const hosts = { db: { server: "postgres", engine: "seedbed" }, api };
  const scenario = application({ name: "club", hosts, flows, episodes: true, searchesStates: true });
  const workload = [{ process: 0, afterUs: 1, f: "search", key, value: { flow: "discovered", step } }];
  const result = await run(scenario, { seed: "episodes/1", workload });
  expect(result.properties.filter(({ verdict }) => verdict === "unknown")).toEqual([]);
  return result;
}

test.each([
  ["POST /auth/login", "a stale check in users", "-> 401"],
  ["POST /purchases", "a stale check in users", '"amount":313'],
  ["POST /teams", "write skew in members, teams", "2 more of POST /teams"],
  ["POST /teams/:id/join", "write skew in members", '"seats":2'],
  ["POST /teams/:id/leave", "write skew in members", '"role":"owner"'],
  ["POST /teams/:id/move", "write skew in teams", "(as bob) POST /teams"],
  ["POST /teams/:id/approve", "two winners in teams", "POST /teams"],
])("the search finds the state in which %s has %s", async (route, anomaly, request) => {
  const [{ title, before }] = (await searched(route)).episodes.findings;
  expect(title).toContain(anomaly);
  expect(before.join("\n")).toContain(request);
});

test.each([
  ["POST /articles", "duplicate rows in tags", { slug: "slug$id", tags: ["tag$id"] }],
  ["POST /votes", "in votes", { up: true }],
  ["POST /chores/finish", "in users", { id: "{{chores.body.0.id}}" }],
])("a shared value, a later code path or the last sibling shows a race of %s", async (route, anomaly, body) => {
  const headers = { authorization: "Bearer {{me.body.token}}" };
  const steps = [
    { name: "me", request: "POST /auth/register", body: { email: "me$id", password: "secret" } },
    { name: "chores", request: "POST /chores", headers },
    { request: route, route, headers, body },
  ];
  fs.writeFileSync("own.flows.json", JSON.stringify({ format: 1, flows: [{ name: "discovered", steps }] }));
  const { episodes } = await searched(route, { PARTS: "tags,votes,chores" }, path.resolve("own.flows.json"));
  expect(episodes.findings[0].title).toContain(anomaly);
});

test("with the lock that the remedy names, the same states have no finding, and a cut search is reported", async () => {
  const { episodes } = await searched("POST /teams/:id/join", { FIXED: "1" });
  expect(episodes).toMatchObject({ findings: [], gaps: [expect.stringContaining("beyond a search of")] });
  expect(episodes.schedules).toBeGreaterThan(0);
});

test("a search has the same digest each time", async () => {
  expect((await searched("POST /auth/login")).digest).toBe((await searched("POST /auth/login")).digest);
});
