/** Mongoose applications on the installed MongoDB, from the command line. SEEDBED_MONGODB_BIN chooses the version. */
import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, beforeAll, describe, expect, inject, test } from "vitest";
import { folderWith } from "../../services/project/project.fixture.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { readPage, repository } from "../docs/pages.ts";
import { plainEnv } from "../package/pack.ts";
import { install } from "./install.fixture.ts";
import { has } from "../setup/programs.ts";

const FOLDER = "tests/guests/mongodb";
const SIGNUP = /```js signup\/server.js\n(.*?)```/s.exec(readPage("docs/servers/mongodb.md"))![1]!;

/** The servers' directories go here, where those of other tests do not. */
let temporary = "";

beforeAll(() => {
  install(FOLDER);
  temporary = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-"));
  fs.chmodSync(temporary, 0o1777);
});
afterAll(() => fs.rmSync(temporary, { recursive: true }));

function projectWith(files: object): string {
  const folder = folderWith({ "package.json": {}, ...files });
  fs.symlinkSync(path.join(repository, FOLDER, "node_modules"), path.join(folder, "node_modules"));
  return folder;
}

function seedbed(cwd: string, words: string, more = {}) {
  const options = { cwd, env: { ...plainEnv(), TMPDIR: temporary, ...more }, encoding: "utf8" };
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [inject("compiledMain"), ...words.split(" ")],
    options,
  );
  return { code: status, output: (stdout + stderr).replace(/\s+/g, " ") };
}

/** The directories of servers, and the processes that work in one. */
function leftBehind(): string[] {
  const isServer = (pid: string): boolean => {
    try {
      return fs.readlinkSync(`/proc/${pid}/cwd`).startsWith(`${temporary}/seedbed-mongodb-`);
    } catch {
      return false;
    }
  };
  const folders = fs.readdirSync(temporary).filter((name) => name.startsWith("seedbed-mongodb-"));
  return [...folders, ...fs.readdirSync("/proc").filter(isServer)];
}

test("without mongod, try says how to install it", () => {
  const cwd = projectWith({ "server.js": 'require("net").connect(27017).on("error", () => {});' });
  expect(seedbed(cwd, "try", { SEEDBED_MONGODB_BIN: "none" })).toEqual({
    code: EXIT.usage,
    output: expect.stringContaining("conda install -c conda-forge mongodb"),
  });
});

describe.runIf(has("mongodb"))("with mongod", () => {
  test("try finds the duplicate users of the example, and none with a unique index", () => {
    const { code, output } = seedbed(projectWith({ "server.js": SIGNUP }), "try --base a --seeds 1 -j 1");
    expect(output).toMatch(
      /duplicate rows in users.* server\.js:10 find users \{email: .* -> no documents.*unique index/,
    );
    expect(code).toBe(EXIT.failed);
    const fixed = SIGNUP.replace("type: String", "type: String, unique: true");
    expect(seedbed(projectWith({ "server.js": fixed }), "try --base a --seeds 1 -j 1")).toMatchObject({
      code: EXIT.held,
    });
  });

  test("try names what it cannot simulate, after a login over TLS at another port, with a password in its source", () => {
    const server = `const url = "mongodb://app:secret@db.example.com:1234/?tls=true&authMechanism=SCRAM-SHA-1";
      new (require("mongodb").MongoClient)(url).db().collection("jobs").watch().next();`;
    expect(seedbed(projectWith({ "server.js": server }), "try")).toEqual({
      code: EXIT.usage,
      output: expect.stringContaining("cannot simulate the stage $changeStream of MongoDB (in: aggregate jobs"),
    });
  });

  test("a service with a login, a template and transactions holds, repeats in another process, and leaves nothing", async () => {
    const scenario = path.join(repository, FOLDER, "bank.scenario.mjs");
    const { code, output } = seedbed(
      projectWith({}),
      `campaign ${scenario} --seeds 1 --base a -j 1 --verify-determinism`,
    );
    expect([code, output]).toEqual([EXIT.held, expect.stringMatching(/determinism in \d+ run/)]);
    await expect.poll(leftBehind, { timeout: 60_000 }).toEqual([]);
  });
});
