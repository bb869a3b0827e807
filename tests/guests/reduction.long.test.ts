/**
 * One race, written in many equivalent ways, gets the same verdict with and without pruning. It is between two routes,
 * since those of one route are never pruned. SEEDBED_REDUCTION_SEEDS sets the number of programs for each server.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { episodeSeed, findingLines, scenarioFor } from "../../run/episodes/episodes.ts";
import { run } from "../../run/execute.ts";
import { application } from "../../services/application.ts";
import { planEpisodes } from "../../services/episodes/plan.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { readPage, repository } from "../docs/pages.ts";
import { install } from "./install.fixture.ts";
import { SPELLINGS } from "./spellings.fixture.ts";
import { sweep } from "../sweep.ts";
import { has } from "../setup/programs.ts";

const SEEDS = Array.from({ length: Number(process.env["SEEDBED_REDUCTION_SEEDS"] ?? sweep(1, 10)) }, (_, i) => i + 1);
const NAMES = ["claims", "time_logs", "audit", "sessions", "select", "plätze"];
const IS_SHORT = SEEDS.length === 1;
const RACES = IS_SHORT ? 1 : 2;
/** The folders that have the drivers. The others are in the root. */
const DRIVERS = {
  postgres: "tests/guests/mongodb",
  mongodb: "tests/guests/mongodb",
  sqlite: "tests/guests/dependencies",
};

/** Each race is there twice: as it is, and with a mutex. The flow's B is refused, since it follows its A. */
function programOf(kind: string, seed: number) {
  const { checks, writes, unrelated } = SPELLINGS[kind]!;
  const drawn = fc.sample(fc.tuple(fc.constantFrom(...NAMES), fc.constantFrom(...writes)), {
    seed,
    numRuns: RACES,
    unbiased: true,
  });
  const [routes, steps, schema] = [{}, [], ["CREATE TABLE other (n int); INSERT INTO other VALUES (1);"]];
  for (const [i, [name, write]] of drawn.entries())
    for (const twin of ["racy", "fixed"])
      for (const [own, other] of ["ab", "ba"]) {
        // The seeds go through all checks in turn, those with schema features first.
        const check = checks.at(-1 - (((seed - 1) * RACES + i) % checks.length))!;
        const at = (side: string, value: unknown) =>
          JSON.parse(JSON.stringify(value).replaceAll("@", `${name}_${twin}_${side}${i}`));
        const url = `/${twin}${i}/${own}`;
        routes[url] = { unrelated, check: at(other, check[0]), write: at(own, write[0]), isFixed: twin === "fixed" };
        steps.push({ request: `POST ${url}`, status: own === "a" ? 200 : 409 });
        schema.push(at(own, `CREATE TABLE @ (n int); ${check[1] ?? ""} ${write[1] ?? ""}`));
      }
  return { routes, flows: [{ name: "skew", steps }], schema: schema.join("\n") };
}

describe.each([
  ["postgres", { server: "postgres", engine: "installed" }, true],
  ["seedbed", { server: "postgres", engine: "seedbed" }, true],
  ["mysql", { server: "mysql" }, has("any-mysql")],
  ["sqlite", undefined, true],
  ["mongodb", { server: "mongodb" }, has("mongodb")],
  ["redis", { server: "redis" }, true],
])("%s", (kind, db, isTested) => {
  test.runIf(isTested).each(SEEDS)("each race is found, and no twin fails (seed %i)", async (seed) => {
    const { routes, flows, schema } = programOf(kind, seed);
    const folder = folderWith({
      "package.json": {},
      "skew.cjs": readPage("tests/guests/programs/skew.cjs"),
      "schema.sql": schema,
      "flows.json": { format: 1, flows },
    });
    const env = {
      KIND: db?.server ?? kind,
      DATABASE_URL: `${db?.server}://app:app@db/app`,
      ROUTES: JSON.stringify(routes),
    };
    if (env.KIND in DRIVERS) install(DRIVERS[env.KIND]);
    fs.symlinkSync(path.join(repository, DRIVERS[env.KIND] ?? "", "node_modules"), path.join(folder, "node_modules"));
    const api = { entry: path.join(folder, "skew.cjs"), port: 80, env };
    const isSql = typeof SPELLINGS[kind]!.unrelated === "string";
    const scenario = application({
      name: "skew",
      hosts: db === undefined ? { api: { ...api, sqlite: "app.db" } } : { db, api },
      setup: isSql ? [path.join(folder, "schema.sql")] : [],
      flows: path.join(folder, "flows.json"),
      episodes: true,
    });
    const operations = planEpisodes(flows)
      .flat()
      .filter(({ value }) => value.with === value.step + 1);
    const schedules = [];
    for (const each of [episodeSeed(1), episodeSeed(1, true)]) {
      const { episodes, properties } = await run(
        { ...scenarioFor(scenario, each), operations: () => operations },
        { seed: each },
      );
      expect(properties.filter(({ verdict }) => verdict === "unknown")).toEqual([]);
      expect(
        episodes.findings.map(({ check, operation }) => `${check} ${operation.key}`),
        [`${each} of ${env.ROUTES}`, ...episodes.findings.flatMap(findingLines)].join("\n"),
      ).toEqual(Array.from({ length: RACES }, (_, i) => `as-if-serial POST /racy${i}/a`));
      expect(episodes.gaps).toEqual([]);
      schedules.push(episodes.schedules);
    }
    // Unknown statements leave nothing to prune, and SQLite has no reply to delay.
    if (db !== undefined) expect(schedules[0]).toBeLessThan(schedules[1]);
  });
});
