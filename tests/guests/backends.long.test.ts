/** Unmodified clients of MongoDB, MySQL, S3, SQS and a replicated Redis, in workloads and in `try`. */
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { EXIT } from "../../runtime/command/errors.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { seedbed } from "../cli/seedbed.ts";
import { repository } from "../docs/pages.ts";
import { has } from "../setup/programs.ts";
import { sweep } from "../sweep.ts";
import { install } from "./install.fixture.ts";

const FOLDER = path.join(repository, "tests/guests/backends");
const TRY = "try --base a --seeds 1 -j 1 --run-timeout 5m";

beforeAll(() => install(path.relative(repository, FOLDER)));

async function outcomeOf(cwd: string, command: string, env = {}) {
  const { code, stdout, stderr } = await seedbed(command.split(" "), { cwd, env });
  return { code, output: (stderr + stdout).replace(/\s+/g, " ") };
}

/** A project with one of the services in the folder. */
function serviceOf(file: string, files = {}): string {
  const manifest = fs.readFileSync(path.join(FOLDER, "package.json"), "utf8");
  const server = fs.readFileSync(path.join(FOLDER, file), "utf8");
  const folder = folderWith({ "package.json": manifest, "server.js": server, ...files });
  fs.symlinkSync(path.join(FOLDER, "node_modules"), path.join(folder, "node_modules"));
  return folder;
}

async function expectFound(name: string, failure: string): Promise<void> {
  const cwd = folderWith({});
  const campaign = `campaign ${FOLDER}/${name}.scenario.mjs --base a -j 1 --no-shrink --run-timeout 5m`;
  const bug = await outcomeOf(cwd, `${campaign} -g bug --seeds 150 --bail`);
  expect(bug).toEqual({ code: EXIT.failed, output: expect.stringContaining(failure) });
  const replay = await outcomeOf(cwd, `replay ${/seedbed explain (\S+)/.exec(bug.output)![1]}`);
  expect(replay).toEqual({ code: EXIT.failed, output: expect.stringContaining("= recorded") });
  expect(await outcomeOf(cwd, `${campaign} -g twin --seeds ${sweep(8, 100)}`)).toMatchObject({ code: EXIT.held });
}

test.each([
  ["s3", "lost element"],
  ["sqs", "jobs-finish"],
  ["redis", "READONLY"],
  ["sentinel", "lost element"],
  ["redis-lag", "lost element"],
  ["redis-frozen", "never returned"],
])("the bug of the client %s is found and replays, and its twin holds", expectFound);

test.runIf(has("mongodb"))("a lost update in MongoDB is found and replays, and its twin holds", () =>
  expectFound("mongodb", "lost element"),
);

test.runIf(has("any-mysql"))("a lost update in MySQL is found and replays, and its twin holds", () =>
  expectFound("mysql", "lost element"),
);

test.each([
  ["mongodb", "SEEDBED_MONGODB_BIN", "conda install -c conda-forge mongodb"],
  ["mysql", "SEEDBED_MYSQL_BIN", "apt install mariadb-server"],
])("%s() without its program says how to install it", async (name, variable, advice) => {
  const outcome = await outcomeOf(folderWith({}), `list ${FOLDER}/${name}.scenario.mjs`, { [variable]: "none" });
  expect(outcome).toEqual({ code: EXIT.usage, output: expect.stringContaining(advice) });
});

test("each fault of AWS reaches the SDK, and a kill forgets nothing", async () => {
  const command = `run ${FOLDER}/faults.scenario.mjs --seed 1 --plan ${FOLDER}/faults.json`;
  const { code, output } = await outcomeOf(folderWith({}), command);
  const seen = ["SlowDown", "ConditionalRequestConflict", "delivered: once,once", "failed entries: 1", "kept: text"];
  for (const text of [...seen, "cannot simulate GetBucketVersioning of S3"]) expect(output).toContain(text);
  expect(code).toBe(EXIT.unknown);
});

test("try finds a lost update in S3, and lists a route with DynamoDB as a gap", async () => {
  const { code, output } = await outcomeOf(serviceOf("notes-service.cjs"), TRY);
  expect(output).toMatch(/POST \/notes twice at once: a lost update in data\/\* in S3.*remedy: write with IfMatch/);
  expect(output).toMatch(/untested POST \/visits its data is in DynamoDB/);
  expect(code).toBe(EXIT.failed);
});

test("work with DynamoDB after a response or in a job is a gap of that route or job, and of no other", async () => {
  const { code, output } = await outcomeOf(serviceOf("late-service.cjs"), TRY);
  const gaps = [...output.matchAll(/untested (\S+ \S+(?: \w+ in \S+)?) its data is in DynamoDB/g)].map(
    ([, name]) => name,
  );
  const jobs = ["JOB interval poll in server.js", "JOB timeout remind in server.js"];
  expect(gaps.sort()).toEqual([...jobs, "POST /later", "POST /soon"]);
  expect(output).toContain("episodes: no finding");
  expect(code).toBe(EXIT.unknown);
});

test("without fauxqs, a route with data in S3 is a gap", async () => {
  const cwd = serviceOf("notes-service.cjs");
  const packages = path.join(cwd, "node_modules");
  fs.unlinkSync(packages);
  const filter = (file: string): boolean => path.basename(file) !== "fauxqs";
  fs.cpSync(path.join(FOLDER, "node_modules"), packages, { recursive: true, filter });
  const { code, output } = await outcomeOf(cwd, TRY);
  expect(output).toMatch(/untested POST \/notes its data is in S3, .*?npm install --save-dev fauxqs@/);
  expect(code).toBe(EXIT.unknown);
});

test("recorded responses of S3 take precedence", async () => {
  const object = "data.s3.us-east-1.amazonaws.com/notes.json";
  const calls = [{ request: `GET ${object}`, body: { notes: ["recorded"] } }, { request: `PUT ${object}` }];
  const cwd = serviceOf("notes-service.cjs", { "notes.outside.json": { format: 1, calls } });
  expect((await outcomeOf(cwd, "flows")).output).toContain('GET /notes -> 200 {"notes":["recorded"]}');
});

test("try restores the queues of SQS, and finds a job that is sent twice", async () => {
  const { code, output } = await outcomeOf(serviceOf("orders-service.cjs"), TRY);
  expect(output).toMatch(/POST \/orders twice at once: .* orders in SQS/);
  expect(code).toBe(EXIT.failed);
});

test.runIf(has("mongodb"))("try lists a route with a refused command as a gap, and tests the others", async () => {
  const { code, output } = await outcomeOf(serviceOf("users-service.cjs"), TRY);
  expect(output).toMatch(
    /duplicate rows in users.*untested GET \/search Seedbed cannot simulate .*createSearchIndexes/,
  );
  expect(code).toBe(EXIT.failed);
});

test("the services of Feathers are routes", async () => {
  const { output } = await outcomeOf(serviceOf("feathers-service.cjs"), "flows");
  expect(output).toMatch(/POST \/messages 201 read back by GET \/messages.*write routes: 1 of 1 tested/);
});

test("try says at once that it has found no route", async () => {
  const server = 'require("http").createServer((_, res) => res.writeHead(404).end()).listen(3000);';
  const { code, output } = await outcomeOf(folderWith({ "package.json": {}, "server.js": server }), TRY);
  expect(output).toMatch(/no route was found.* next: .*seedbed flows/);
  expect(code).toBe(EXIT.unknown);
});
