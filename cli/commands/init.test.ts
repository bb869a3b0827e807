import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, test, vi } from "vitest";
import { parse } from "yaml";
import { UsageError } from "../../runtime/command/errors.ts";
import { initCommand } from "./init.ts";

const temporary = (): string => fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-init-"));

/** What init prints in this folder. */
function printed(folder: string, workload?: string): string {
  let text = "";
  const out = vi.spyOn(process.stdout, "write").mockImplementation((words) => {
    text += String(words);
    return true;
  });
  try {
    initCommand({ folder, workload });
    return text.replaceAll(`${folder}/`, "");
  } finally {
    out.mockRestore();
  }
}

test("every file that is written is named, and what to do next", () => {
  const folder = temporary();
  expect(printed(folder).replace(folder, "FOLDER")).toMatchInlineSnapshot(`
    "wrote register.ts
    wrote register.scenario.ts
    wrote .github/workflows/seedbed.yml
    wrote tsconfig.json
    wrote .gitignore
    GitHub runs the workflow only if that folder is the top of a repository. For a folder inside of one, run git init before init.

    To test your own system, read this page or give it to a coding agent: skills/seedbed/SKILL.md
    Next: cd FOLDER && npx seedbed campaign register.scenario.ts --seeds 200
    "
  `);
  expect(fs.readFileSync(path.join(folder, ".gitignore"), "utf8")).toBe(".seedbed/\nnode_modules/\nseedbed-results/\n");
});

test("the workflow installs what is locked, is bounded in time, may only read, and runs the corpus", () => {
  const folder = temporary();
  printed(folder);
  const workflow = fs.readFileSync(path.join(folder, ".github/workflows/seedbed.yml"), "utf8");
  for (const part of [
    "npm ci",
    "cache: ",
    "timeout-minutes: 60",
    "--baseline register.baseline.json",
    // biome-ignore lint/suspicious/noTemplateCurlyInString: The shell expands it.
    '--seeds unlimited --time-limit "${NIGHT_LIMIT:-5m}"',
    "fetch-depth: 0",
    '$(git cat-file -e "$SINCE" 2>/dev/null && echo --changed "$SINCE")',
    "schedule: ",
    "contents: read",
    "corpus/register.jsonl",
  ])
    expect(workflow).toContain(part);
  expect(workflow).toContain("hashFiles('package-lock.json') != '' && 'npm' || ''");
  expect(workflow).not.toContain("--seeds 1..");
  // Either would run whatever the registry has under that name.
  expect(workflow).not.toMatch(/seedbed@|run: npx seedbed/);
});

test("settings of a compiler above and lines of .gitignore stay as they are", () => {
  const project = temporary();
  fs.writeFileSync(path.join(project, "tsconfig.json"), "{}");
  const folder = path.join(project, "deep", "starter");
  fs.mkdirSync(folder, { recursive: true });
  fs.writeFileSync(path.join(folder, ".gitignore"), "dist\nnode_modules");
  expect(printed(folder)).not.toContain("tsconfig.json");
  expect(fs.readFileSync(path.join(folder, ".gitignore"), "utf8")).toBe(
    "dist\nnode_modules\n.seedbed/\nseedbed-results/\n",
  );
});

test.runIf(process.platform === "linux").each([
  ["/proc/foo", /ENOENT/],
  ["/proc/1/foo/bar", /ENOENT/],
  ["/dev/null", /ENOTDIR/],
  ["/dev/null/foo", /ENOTDIR/],
])("%s ends at once, as an error of usage", (folder, code) => {
  const error = (() => {
    try {
      return printed(folder);
    } catch (thrown) {
      return thrown;
    }
  })();
  expect(error).toBeInstanceOf(UsageError);
  expect((error as Error).message).toMatch(code);
});

test("what cannot be written whole leaves nothing that a second init would stumble over", () => {
  const folder = temporary();
  fs.writeFileSync(path.join(folder, ".github"), "a file");
  expect(() => printed(folder)).toThrow(/cannot be written \(ENOTDIR\)/);
  expect(fs.readdirSync(folder)).toEqual([".github"]);
  fs.rmSync(path.join(folder, ".github"));
  fs.mkdirSync(path.join(folder, ".gitignore"));
  expect(() => printed(folder)).toThrow(/cannot be written \(EISDIR\)/);
  fs.rmdirSync(path.join(folder, ".gitignore"));
  expect(printed(folder)).toContain("wrote register.ts");
  expect(() => printed(folder)).toThrow(/has register\.ts, .* already, and init overwrites nothing/);
});

test("in a repository, the workflow goes to the root and runs in the starter's folder", () => {
  const root = temporary();
  const folder = path.join(root, "app", "tests");
  for (const each of [path.join(root, ".git"), folder]) fs.mkdirSync(each, { recursive: true });
  fs.writeFileSync(path.join(root, "app", "package.json"), "{}");
  expect(printed(folder, "lock")).toContain("npx seedbed campaign lock.scenario.mjs");
  const { steps } = parse(fs.readFileSync(path.join(root, ".github/workflows/seedbed-app-tests-lock.yml"), "utf8")).jobs
    .campaign;
  expect(steps.slice(1)).toMatchObject([
    { with: { "cache-dependency-path": "app/package-lock.json" } },
    { "working-directory": "app" },
    { "working-directory": "app/tests", run: expect.stringContaining("lock.scenario.mjs") },
    {
      "working-directory": "app/tests",
      run: expect.stringContaining("corpus verify"),
      if: expect.stringContaining("schedule"),
    },
    { with: { path: "app/tests/seedbed-results" } },
  ]);
  expect(steps[1].with).toMatchObject({ "node-version": process.versions.node, "package-manager-cache": false });
  expect(printed(folder, "keyValue")).toContain("wrote key-value.server.mjs");
  expect(() => printed(folder, "locks")).toThrow('Did you mean "lock"?');
});

test.each([
  ["node_modules/.modules.yaml", "layoutVersion: 5\npackageManager: pnpm@10.4.1\n", "pnpm@10"],
  ["node_modules/.modules.yaml", '{\n  "packageManager": "pnpm@11.0.0"\n}', "pnpm@11"],
  ["package.json", '{ "packageManager": "pnpm@9.15.0+sha512.00" }', "pnpm@9"],
  ["package.json", '{ "packageManager": "bun@1.3.0" }', "pnpm"],
])("the workflow installs with the version of pnpm that %s records", (name, text, manager) => {
  const root = temporary();
  for (const folder of [".git", "node_modules"]) fs.mkdirSync(path.join(root, folder));
  for (const [file, content] of Object.entries({ "package.json": "{}", "pnpm-lock.yaml": "", [name]: text }))
    fs.writeFileSync(path.join(root, file), content);
  printed(root);
  const workflow = parse(fs.readFileSync(path.join(root, ".github/workflows/seedbed.yml"), "utf8"));
  expect(workflow.jobs.campaign.steps[2]).toEqual({
    run: `npm install --global ${manager} && pnpm install --config.strict-dep-builds=false`,
  });
});

test.each([
  [
    ["pnpm-workspace.yaml", "pnpm-lock.yaml"],
    { run: "npm install --global pnpm && pnpm install --config.strict-dep-builds=false" },
  ],
  [["yarn.lock"], { run: expect.stringContaining("yarn install") }],
  [["package-lock.json"], { run: "npm ci" }],
  [["yarn.lock", "app/package-lock.json"], { run: "npm ci", "working-directory": "app" }],
])("in a workspace with %j, the workflow installs with its package manager", (locks, step) => {
  const root = temporary();
  for (const name of [".git", "app"]) fs.mkdirSync(path.join(root, name));
  for (const name of ["app/package.json", ...locks]) fs.writeFileSync(path.join(root, name), "{}");
  fs.writeFileSync(path.join(root, "package.json"), '{ "workspaces": ["app"] }');
  printed(path.join(root, "app"));
  const workflow = parse(fs.readFileSync(path.join(root, ".github/workflows/seedbed-app.yml"), "utf8"));
  expect(workflow.jobs.campaign.steps[2]).toEqual(step);
});

test.each([
  ["file:vendor/s.tgz", "package-lock.json", "npm ci", "installs Seedbed from vendor/s.tgz. Commit it"],
  ["file:../s.tgz", "package-lock.json", "npm ci", "cannot reach file:../s.tgz"],
  ["git+file:///clone", "package-lock.json", "npm ci --allow-git=root", "cannot reach git+file:///clone"],
  ["github:owner/seedbed", "package-lock.json", "npm ci --allow-git=root", "wrote .gitignore\n\nTo test"],
  [
    "file:s.tgz",
    "pnpm-lock.yaml",
    "npm install --global pnpm && pnpm install --config.strict-dep-builds=false",
    "allowBuilds",
  ],
  ["./s.tgz", "yarn.lock", "npm install --global @yarnpkg/cli-dist@4 && yarn install --immutable", "from s.tgz."],
])("with Seedbed from %s and %s, init says what the workflow needs", (seedbed, lock, run, note) => {
  const root = temporary();
  fs.mkdirSync(path.join(root, ".git"));
  fs.writeFileSync(
    path.join(root, "package.json"),
    JSON.stringify({ scripts: { seedbed: "./x" }, devDependencies: { seedbed } }),
  );
  fs.writeFileSync(path.join(root, lock), "__metadata:");
  expect(printed(root)).toContain(note);
  const workflow = parse(fs.readFileSync(path.join(root, ".github/workflows/seedbed.yml"), "utf8"));
  expect(workflow.jobs.campaign.steps[2]).toEqual({ run });
});
