/** `seedbed crash-check` and the examples of its page, with the installed package. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { lazyProject, Project } from "./project.ts";

const project = Project.create();
const withPackages = lazyProject("crash-check");
const blocks = blocksOf(readPage("docs/services/crash-check.md"));

beforeAll(async () => {
  await project.addSeedbed();
  for (const { info, text } of blocks) if (info.startsWith("js ")) project.write({ [info.slice(3)]: text });
  const synced = project.read("save.js").replace("  console.log", '  fs.fsyncSync(fs.openSync(".", "r"));\n$&');
  project.write({ "synced.js": synced, "unflushed.js": synced.replace("flush: true", "flush: false") });
});

afterAll(() => project.remove());

const check = (words: string, exitCode = 0) => project.expect(`seedbed crash-check ${words}`, exitCode);

describe("write, sync, rename, sync the directory", () => {
  test("holds, with a verifier that streams its input", async () => {
    const streamed = 'await require("node:stream/consumers").text(process.stdin)';
    const verifier = project.read("verify.js").replace('fs.readFileSync(0, "utf8")', `(${streamed})`);
    const strict = 'if (version > saved + 1) throw new Error("a line is missing");';
    project.write({ "streams.js": `(async () => { ${verifier} ${strict} })();` });
    expect(await check("synced.js --verify streams.js")).toMatch(/^held: 15 distinct disk states, exhaustive\n/);
  });

  test("fails without the directory sync, as the page shows", async () => {
    expect(await check("save.js --verify verify.js", 1)).toBe(blocks.find(({ info }) => info === "text output")!.text);
  });

  test("fails without the file sync", async () => {
    const { verdict, failure } = JSON.parse(await check("unflushed.js --verify verify.js --json", 1));
    expect(verdict).toBe("failed");
    expect(failure.crashes[0].operations.filter(({ fate }) => fate === "lost")).toEqual([
      { boot: 1, text: "write /app/state.new, 13 bytes at 0", fate: "lost", site: "unflushed.js:4" },
    ]);
  });
});

test("the example of checkEveryCrash holds, and names the line of a write that is not synced", async () => {
  expect(await project.expect("node log.mjs")).toMatch(/^held: \d+ distinct disk states, exhaustive/);
  project.write({ "unsynced.mjs": project.read("log.mjs").replace("await file.sync();", "") });
  expect(await project.expect("node unsynced.mjs", 1)).toMatch(/LOST +write \/log, 1 byte at 0 +\(unsynced\.mjs:11\)/);
});

test("a verifier that loops in one crash state fails the check, which shows that state", async () => {
  project.write({ "loops.js": 'if (require("node:fs").existsSync("state.new")) for (;;);' });
  const output = await check("synced.js --verify loops.js --run-timeout 2s", 1);
  expect(output).toMatch(
    /does not finish within 2s.*A kill after these operations:\n +kept +create \/app\/state\.new/s,
  );
});

test.each([
  ["absent.js --verify verify.js", "", "absent.js cannot be read: ENOENT"],
  ["save.js", "", "--verify is missing"],
  ["given.mjs --verify verify.js", 'console.log("done")', "the script writes nothing"],
  ["save.js --verify given.mjs", 'console.error("why"); process.exitCode = 3', "verifier fails: exit code 3\nwhy"],
  ["save.js --verify given.mjs", "await new Promise(() => {})", "Without a crash, the verifier fails: exit code 13"],
  ["save.js --verify given.mjs", "setInterval(() => {}, 1000)", "Without a crash, the verifier does not finish"],
  ["save.js --verify given.mjs", 'import fs from "fs"; fs.readFileSync("/dev/stdin")', "never reads the disk"],
])("%s is refused: %s", async (words, given, message) => {
  project.write({ "given.mjs": given });
  expect(await check(words, 64)).toContain(message);
});

test("a verifier that reads another file than the script wrote is unknown", async () => {
  project.write({ "typo.js": 'require("node:fs").existsSync("stat.json")' });
  expect(await check("save.js --verify typo.js", 2)).toContain("never reads what the script wrote (/app/state.json");
});

// The table in tests/bench/findings.md. Each package holds up to one level, and fails the next.
const ROWS = [
  ["write-file-atomic", {}, "atomic", /LOST +rename/],
  ["atomically", {}, "atomic", /LOST +rename/],
  ["fast-write-atomic", {}, "atomic", /LOST +rename/],
  ["conf", {}, "atomic", /LOST +rename/],
  ["lowdb", {}, "kills", /SyntaxError.*write \/app\/\.data\.json\.tmp.*kept +rename/s],
  ["@seald-io/nedb", {}, "kills", /refusing to start.*PARTIAL write \/app\/data\.db,/s],
  ["@seald-io/nedb", { corruptAlertThreshold: 1 }, "durable", null],
];

describe.each(ROWS)("%s %o", (name, options, strongest, failure) => {
  const levels = {
    kills: "--env PROMISE=durable --no-power-loss",
    atomic: "--env PROMISE=atomic",
    durable: "--env PROMISE=durable",
  };
  const names = Object.keys(levels);

  test(`holds up to "${strongest}"`, async () => {
    const own = await withPackages();
    fs.cpSync(path.join(import.meta.dirname, "crash-packages"), own.at("packages").folder, { recursive: true });
    const run = (level: string, exitCode: number) =>
      own.expect(
        `seedbed crash-check packages/save.mjs --verify packages/verify.mjs --env PACKAGE=${name} --env 'OPTIONS=${JSON.stringify(options)}' ${levels[level]} --recovery-checks 20000`,
        exitCode,
      );
    expect(await run(strongest, 0)).toMatch(/^held: \d+ distinct disk states, exhaustive/);
    if (failure !== null) expect(await run(names[names.indexOf(strongest) + 1], 1)).toMatch(failure);
  });
});
