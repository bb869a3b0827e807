import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { main, seedbed, temporaryFolder } from "./seedbed.ts";

const SOURCE = fs
  .readFileSync(new URL("./untrusted.scenarios.ts", import.meta.url), "utf8")
  .replace("../../index.ts", "seedbed");

/** A folder with the file `name`, which exports only the scenario `kept`. */
function project(name: string, kept: string) {
  const cwd = temporaryFolder();
  fs.writeFileSync(path.join(cwd, name), SOURCE.replace(new RegExp(`export (?=const (?!${kept}))`, "g"), ""));
  return cwd;
}

function expectInert(text: string) {
  expect(text.replace(/[\n\t]/g, "")).not.toMatch(/\p{Cc}|##\[|s3cret/u);
  expect(text).not.toMatch(/^\s*::(error|warning)::foreign/m);
  expect(text).toContain("foreign");
}

test("text of the program under test stays text in the log, the annotations, the job summary and junit.xml", async () => {
  const cwd = project("s.ts", "noisy");
  const env = { GITHUB_ACTIONS: "true", GITHUB_STEP_SUMMARY: path.join(cwd, "summary.md") };
  const flags = ["--seed", "\n::error::foreign", "-j", "1", "--no-shrink", "--verbose", "--out", "out"];
  const { code, stdout, stderr } = await seedbed(["campaign", "s.ts", ...flags], { cwd, env });
  expect(code).toBe(1);
  expect(stdout).toMatch(/^::error file=/m);
  const [summary, junit] = ["summary.md", "out/junit.xml"].map((file) => fs.readFileSync(path.join(cwd, file), "utf8"));
  for (const text of [stdout, stderr, summary!, junit!]) expectInert(text);
  expect(junit).toContain("😀");
  expect(junit).toContain('name="seed &#10;');
});

test("with colour, only Seedbed's own escape sequences reach the terminal", async () => {
  const cwd = project("s.ts", "noisy");
  const { stdout, stderr } = await seedbed(["run", "s.ts", "--seed", "1", "--verbose", "--color"], { cwd });
  const [plain, ...coloured] = (stdout + stderr).split("\u001b");
  expect(coloured.length).toBeGreaterThan(0);
  expectInert(plain + coloured.map((part) => /^\[(?:[12]|22|3\d)m(.*)$/s.exec(part)![1]).join(""));
});

test("an error message escapes the name of a file", async () => {
  const { code, stderr } = await seedbed(["replay", "\n::error::foreign\u001b[2J.json"]);
  expect(code).toBe(64);
  expectInert(stderr);
});

test.each(["-x", "it's $(touch made)\n\u001b[2J"])("the replay command of the seed %j can be pasted", async (seed) => {
  const cwd = project("a b;c.ts", "noisy");
  const { stdout, stderr } = await seedbed(["run", "a b;c.ts", `--seed=${seed}`, "--quiet"], { cwd });
  const [, digest, words] = /digest (\w+)\n +replay: npx seedbed (.*)/.exec(stdout + stderr)!;
  const script = `"$@" ${words} --json || true`;
  const replayed = execFileSync("bash", ["-c", script, "bash", process.execPath, ...main()], { cwd, encoding: "utf8" });
  expect(JSON.parse(replayed)).toMatchObject({ seed, digest });
  expect(fs.existsSync(path.join(cwd, "made"))).toBe(false);
});

test("a run that exhausts the heap of the command ends with a message and exit code 2", async () => {
  const options = { cwd: project("s.ts", "leaking"), env: { NODE_OPTIONS: "--max-old-space-size=512" } };
  const { code, stderr } = await seedbed(["run", "s.ts", "--seed", "1", "--quiet"], options);
  expect(stderr).toMatch(
    /^seedbed: out of memory: .*NODE_OPTIONS=--max-old-space-size=\d+, or use a smaller input\.\n$/,
  );
  expect(code).toBe(2);
});
