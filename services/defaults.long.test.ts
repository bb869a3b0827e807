/** An application that is written by hand gets the checks of one that `try` generates. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { EXIT } from "../runtime/command/errors.ts";
import { seedbed, temporaryFolder } from "../tests/cli/seedbed.ts";
import { application } from "./application.ts";
import { withDefaultChecks } from "./defaults.ts";

const api = { entry: "./likes.cjs", port: 80 };
const LIKES = { name: "likes", hosts: { api }, requests: { "POST /like": {} }, operations: 8 };
const CORRECT = { hosts: { api: { ...api, env: { IS_CORRECT: "1" } } } };
const WITH_MISSING_ROUTE = { ...CORRECT, requests: { "POST /like": {}, "DELETE /missing": {} } };

function campaign(fields: object, checks = "[]") {
  const cwd = temporaryFolder();
  fs.copyFileSync(new URL("fixtures/likes.cjs", import.meta.url), path.join(cwd, "likes.cjs"));
  const text = `import { validVerdict } from "seedbed";
    import { application } from "seedbed/services";
    export default application({ ...${JSON.stringify({ ...LIKES, ...fields })}, checks: ${checks} });`;
  fs.writeFileSync(path.join(cwd, "likes.scenario.mjs"), text);
  return seedbed("campaign likes.scenario.mjs --seeds 2 --base a --workers 1 --no-shrink".split(" "), { cwd });
}

test("a race is found without an invariant, and the corrected program holds", async () => {
  expect(await campaign({})).toMatchObject({ code: EXIT.failed, stdout: expect.stringContaining("lost update") });
  expect(await campaign(CORRECT)).toMatchObject({ code: EXIT.held });
});

test("a write that never works prevents a pass, unless the history has checks", async () => {
  const stdout = expect.stringContaining("untested: DELETE /missing");
  expect(await campaign(WITH_MISSING_ROUTE)).toMatchObject({ code: EXIT.unknown, stdout });
  const checks = '[{ name: "own", check: ({ history }) => validVerdict("own", history.length) }]';
  expect(await campaign(WITH_MISSING_ROUTE, checks)).toMatchObject({ code: EXIT.held });
});

const WITHOUT_EPISODES = { episodes: false, searchesStates: false, spareReplica: false, needsEvidence: false };

test.each([
  [{}, { episodes: true, searchesStates: true, comesToRest: true, longOutages: true, aimsFaults: true }],
  [{ hosts: { api, db: { server: "redis" } } }, { spareReplica: true, comesToRest: false }],
  [{ requests: { "GET /": {} } }, WITHOUT_EPISODES],
  [{ client: "./client.cjs" }, WITHOUT_EPISODES],
  [{ mustWrite: false }, WITHOUT_EPISODES],
  [{ episodes: false }, WITHOUT_EPISODES],
  [{ mustCover: true }, { episodes: true, needsEvidence: false }],
])("%j gets %j", (fields, expected) => {
  expect(withDefaultChecks({ ...LIKES, ...fields })).toMatchObject(expected);
});

test("the default faults have a slow disk, unless a server may be an installed one", () => {
  const kindsWith = (server) => {
    const hosts = { db: { server }, api: { entry: "./fixtures/likes.cjs", port: 80 } };
    return application({ ...LIKES, hosts }).faults.kinds;
  };
  expect(kindsWith("redis")).toContain("disk-slow");
  expect(kindsWith("postgres")).not.toContain("disk-slow");
});
