/** The cycle of a regression test: a campaign fails, the failure is kept, its bug is fixed, and the entry is verified. */
import { execSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { inProcess } from "./in-process.ts";
import { temporaryFolder } from "./seedbed.ts";

/** A run writes one value below 20, and the check fails if the library returns another. */
const scenario = (client) => `import { guestClient } from "seedbed/guests";
import { invoke } from "./client.cjs";
export const echo = {
  name: "echo", title: "a library echoes values",
  settings: { nodes: { kind: "choice", of: [1], about: "nodes" }, chaosUs: { kind: "choice", of: [100000], about: "length" } },
  faults: { kinds: [] },
  node: () => () => {},
  client: ${client},
  acceptedGaps: ["overlap", "reads"],
  operations: (random) => [{ process: 0, afterUs: 1000, f: "write", value: random.below(20) }],
  checks: [{
    name: "echoes",
    check: ({ history }) => {
      const evidence = { property: "echoes", lines: ["wrong"], kinds: ["wrong value"], proof: [] };
      const isWrong = history.some(({ value }) => value < 0);
      return { checker: "echoes", operations: 1, ...(isWrong ? { kind: "invalid", evidence } : { kind: "valid" }) };
    },
  }],
};
`;
const CLIENT = `const library = require("library");
exports.invoke = async ({ value }, host) => ({ type: "ok", value: library.echo(value, host) });
`;
const BUG = "    value = -1;\n";
const MARK = '     host?.mark?.("rare");\n';
const library = (condition, bug = "") => `exports.echo = (value, host) => {
  if (${condition}) {
    host?.mark?.("rare");
${bug}  }
  return value;
};
`;

/** Creates a project in a subfolder of its repository. Its library has the bug, and is linked into node_modules. */
function project(client) {
  const root = temporaryFolder();
  const cwd = path.join(root, "app");
  const write = (file, text) => {
    fs.mkdirSync(path.dirname(path.join(cwd, file)), { recursive: true });
    fs.writeFileSync(path.join(cwd, file), text);
  };
  write("package.json", "{}");
  write("echo.mjs", scenario(client));
  write("client.cjs", CLIENT);
  write("library/package.json", "{}");
  write("library/index.js", library("value >= 15", BUG));
  fs.mkdirSync(path.join(cwd, "node_modules"));
  fs.symlinkSync(path.join(cwd, "library"), path.join(cwd, "node_modules/library"));
  execSync("git init -q && git add . && git -c user.name=t -c user.email=t@example.com commit -qm first", {
    cwd: root,
  });
  const tool = async (line, code = 0) => {
    const result = await inProcess(line.split(" "), { cwd });
    expect(result.code, result.stdout + result.stderr).toBe(code);
    return result.stdout + (code === 64 ? result.stderr : "");
  };
  const id = async () => JSON.parse(await tool("corpus list --json"))[0].id;
  return { cwd, write, tool, id };
}

const CAMPAIGN = "campaign echo.mjs --base b -j 1 --shrink-attempts 5";
const VERIFY = "corpus verify -j 1 --seeds 64";

test("an entry is live, moves, is renewed, dies and goes stale, and the sources never change", async () => {
  const { cwd, write, tool, id } = project("(host) => ({ invoke: (operation) => invoke(operation, host) })");
  await tool(`${CAMPAIGN} --seeds 30 --bail`, 1);
  await tool("keep 1 --known open");
  expect(await tool(VERIFY, 4)).toContain("1 known and not fixed yet, nothing to verify");

  write("library/index.js", library("value >= 15"));
  const [, offer] = /seedbed (keep .*)/.exec(await tool(`corpus fixed ${await id()}`));
  write("library/index.js", library("value < 5"));
  expect(await tool(`${CAMPAIGN} --seeds 1`)).toMatch(/0 verified\ncorpus: .* the mark "rare": \w{8}\n.*test its bug/);
  write("library/index.js", "exports.echo = (value) => value;\n");
  expect(await tool(`${CAMPAIGN} --seeds 1`)).not.toContain("no longer");
  write("library/index.js", library("value >= 15"));
  await tool(offer);
  expect(await tool(VERIFY)).toMatch(/^live: .*: both runs fail with .*\(echoes: wrong value\)\n1 entry: 1 live\n$/);
  expect(await tool(`${CAMPAIGN} --seeds 1`)).toContain("100 variations of it; 1 verified\n");

  write("library/index.js", library("value < 5"));
  expect(await tool(VERIFY, 2)).toMatch(/^moved: .*only a fresh seed finds the bug.*\n.*--renew\n/);
  expect(await tool("corpus list")).toContain("(not verified)");
  expect(await tool(`${VERIFY} --renew --time-limit 20s`)).toContain(`is now ${await id()}`);
  expect(await tool(VERIFY)).toContain("1 live");
  expect(fs.readFileSync(path.join(cwd, "library/index.js"), "utf8")).toBe(library("value < 5"));

  write("library/index.js", library("value > 100"));
  expect(await tool(`${VERIFY} --renew`, 2)).toMatch(/^dead: .*none of 166 runs.*corpus remove/s);
  const cut = await tool("corpus verify -j 1 --seeds 100000 --time-limit 1s", 2);
  expect(cut).toMatch(/^dead: .*cut the search short\n {2}To search for longer: .*\n1 entry/);
  write("library/index.js", library("value < 5").replace("return value", "return -1"));
  expect(await tool(VERIFY, 1)).toMatch(/^failing: .*also fails without/);
  write("library/index.js", "exports.echo = (value) => value;\n");
  expect(await tool(VERIFY, 2)).toMatch(/^stale: .*does not apply.*\n.*keep \w+ --bug FILE/);
  await tool(`corpus remove ${await id()}`);
  expect(fs.existsSync(path.join(cwd, "corpus/bugs"))).toBe(false);
});

test("an entry whose patch breaks another property has moved, and one whose patch only throws is stale", async () => {
  const { write, tool } = project("(host) => ({ invoke: (operation) => invoke(operation, host) })");
  await tool(`${CAMPAIGN} --seeds 30 --bail`, 1);
  write("library/index.js", library("value >= 15"));
  write("bug.patch", `--- a/library/index.js\n+++ b/library/index.js\n@@ -3,2 +3,3 @@\n${MARK}+${BUG}   }\n`);
  await tool("keep 1 --bug bug.patch");
  const endingWith = (text) => write("library/index.js", library("value >= 15").replace("return value", text));

  endingWith('host.always(value >= 0, "not-negative");\n  return 0');
  expect(await tool(VERIFY)).toMatch(/^moved: .*the entry fails with another kind \(.*not-negative/);
  // The failure of the other property is not due to the patch.
  endingWith('host.always(false, "not-negative");\n  return 0');
  expect(await tool(VERIFY, 2)).toMatch(/^dead: .*\n {2}Instead: .*not-negative.*does not hold without the patch/);
  endingWith("if (value < 0) queueMicrotask(() => renamed());\n  return 0");
  expect(await tool(VERIFY, 2)).toMatch(/^stale: .*causes an error instead of the bug .*ReferenceError/);
});

test("a bug in a hard-linked package of an unmodified program is verified, and its fix is refused as a patch", async () => {
  const { cwd, write, tool } = project('guestClient("./client.cjs")');
  const installed = path.join(cwd, "node_modules/library/index.js");
  fs.rmSync(path.dirname(installed));
  fs.mkdirSync(path.dirname(installed));
  fs.linkSync(path.join(cwd, "library/index.js"), installed);
  await tool(`${CAMPAIGN} --seeds 30 --bail`, 1);

  write("buggy.js", library("value >= 15", BUG));
  write("library/index.js", library("value >= 15"));
  const file = "node_modules/library/index.js";
  execSync(`diff -u buggy.js ${file} > fix.patch; diff -u ${file} buggy.js > bug.patch; rm buggy.js`, { cwd });
  expect(await tool("keep 1 --bug fix.patch", 64)).toContain("If it is the fix, give its reverse");
  expect(fs.existsSync(path.join(cwd, "corpus"))).toBe(false);
  await tool("keep 1 --bug bug.patch");
  expect(await tool(VERIFY)).toContain("1 entry: 1 live");
  expect(fs.readFileSync(installed, "utf8")).toBe(library("value >= 15"));
});

const FINDS_BUG = `const fs = require("node:fs");
const isFixed = fs.readdirSync(__dirname + "/../migrations").includes("2.sql");
`;

test.each([
  ["an unmodified program", 'guestClient("./client.cjs")'],
  ["a program that the scenario imports", "(host) => ({ invoke: (operation) => invoke(operation, host) })"],
])("the offered patch of %s removes the fix's migration, and restores the file that it deleted", async (_, client) => {
  const { cwd, write, tool, id } = project(client);
  const shows = "exports.echo = (value) => (isFixed ? value : wrong(value));\n";
  write("migrations/1.sql", "CREATE TABLE t (a int);\n");
  write("library/old/wrong.js", "module.exports = (value) => -1 - value;\n");
  write("library/index.js", `${FINDS_BUG}const wrong = require("./old/wrong");\n${shows}`);
  execSync("git add . && git -c user.name=t -c user.email=t@example.com commit -qm bug", { cwd });
  await tool(`${CAMPAIGN} --seeds 1 --bail`, 1);
  await tool("keep 1 --known open");
  write("migrations/2.sql", "CREATE UNIQUE INDEX ON t (a);\n");
  write("library/index.js", `${FINDS_BUG}const wrong = (value) => value;\n${shows}`);
  fs.rmSync(path.join(cwd, "library/old"), { recursive: true });
  await tool(/seedbed (keep .*)/.exec(await tool(`corpus fixed ${await id()}`))[1]);
  expect(await tool(VERIFY)).toContain("1 live");
});
