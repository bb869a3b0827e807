/** The manual's ways to install Seedbed, with each package manager, in an empty folder and without a terminal. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { blocksOf, readPage } from "../docs/pages.ts";
import { nodeOf } from "../majors/nodes.ts";
import { repository } from "../package/pack.ts";
import { addFixtures, FEATURES } from "./features.ts";
import { NPM_INSTALL, Project, stagedPackage, tarball, untypedTarball } from "./project.ts";

const GUIDE = blocksOf(readPage("docs/guide/first-campaign.md"));
const [TARBALLS, GIT_URLS] = readPage("docs/start/install.md").split("## From a git URL");

/** An empty project, whose commands find this package manager first. */
async function projectWith(manager: string, node: number, init = "npm init --yes"): Promise<Project> {
  const root = Project.create({}, nodeOf(node).execPath);
  onTestFinished(() => root.remove());
  await root.expect(`${NPM_INSTALL} ${manager} && rm package.json package-lock.json`);
  root.write({ ".yarnrc.yml": "enableTelemetry: false\n" });
  const project = root.at("demo");
  await project.expect(`${init} && git init -q`);
  return project;
}

/** The cache makes npm several times faster. */
function cached(command: string): string {
  return command.replace(/\bnpm (?:ci|install|pack)/g, "$& --prefer-offline --no-audit");
}

function commandIn(section: string, row: string): string {
  return new RegExp(`^\\| ${row}.*\\| \`(.*)\` \\|$`, "m").exec(section)[1];
}

/** Runs the workflow of `init`, with fewer seeds, on the files that a commit would have. */
async function runWorkflow(project: Project): Promise<void> {
  await project.expect("git add -A && git checkout-index -a --prefix=../checkout/");
  const { steps } = parse(project.read(".github/workflows/seedbed.yml")).jobs.campaign;
  const script = steps
    .flatMap(({ run }) => run?.replace("--seeds unlimited", "--seeds 2 --workers 1") ?? [])
    .join(" && ");
  // The workflow installs its package manager globally.
  const variables = 'CI=true GITHUB_SHA=6f2c19a0 npm_config_prefix="$PWD/../global" PATH="$PWD/../global/bin:$PATH"';
  expect(await project.at("../checkout").expect(`export ${variables}; ${cached(script)}`)).toMatch(/^held: \d+ runs/m);
}

/** Holds the repository that the tests of git URLs share, and its build. */
const origin = Project.create();
let committed: Promise<string> | undefined;
afterAll(() => origin.remove());

/**
 * Only the branch `sources` installs the compiler and builds. It is for npm 12, which allows the fewest scripts. The build
 * script of `prebuilt` copies the build that all tests share.
 */
async function gitUrl(branch: "sources" | "prebuilt"): Promise<string> {
  committed ??= commitWorkingTree(origin.at("clone"));
  return `${await committed}#${branch}`;
}

/** Makes a repository with the files of this working tree, committed or not, and returns its URL. */
async function commitWorkingTree(clone: Project): Promise<string> {
  const names = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: repository,
  });
  for (const name of String(names).split("\0")) {
    const file = path.join(repository, name);
    if (fs.lstatSync(file, { throwIfNoEntry: false })?.isFile()) fs.cpSync(file, path.join(clone.folder, name));
  }
  const { devDependencies, scripts, ...manifest } = JSON.parse(clone.read("package.json"));
  const commit = (branch: string, build: string, fields: object): Promise<string> => {
    clone.write({ "package.json": JSON.stringify({ ...manifest, ...fields, scripts: { ...scripts, build } }) });
    const settings = "-c user.name=test -c user.email=test@localhost -c commit.gpgsign=false";
    return clone.expect(`git checkout -qb ${branch} && git add -A && git ${settings} commit -qm ${branch}`);
  };
  await clone.expect("git init -q");
  await commit("sources", once(scripts.build), { devDependencies });
  await commit("prebuilt", copyOf(path.join(stagedPackage(), "dist")), {});
  return `git+file://${clone.folder}`;
}

/** A build script that copies a build. It leaves out the type declarations, as `untypedTarball` does. */
function copyOf(dist: string): string {
  return `mkdir -p dist && tar -cC "${dist}" --exclude '*.d.ts' . | tar -xC dist`;
}

/** Wraps the build script, so that only its first execution compiles the sources. */
function once(build: string): string {
  const kept = `${origin.folder}/dist`;
  return `if [ -d "${kept}" ]; then ${copyOf(kept)}; else ${build} && cp -a dist "${kept}"; fi`;
}

test.each([
  ["npm@latest", 26, "npm", "npx"],
  ["npm@11", 22, "npm", "npx"],
  ["npm@10", 20, "npm", "npx"],
  ["pnpm@latest", 24, "pnpm", "pnpm exec"],
  ["@yarnpkg/cli-dist@4", 24, "Yarn", "yarn"],
])(
  "the tarball with %s on Node %i: the guide's first page, init and its workflow",
  async (manager, node, row, runner) => {
    // After `pnpm init`, npx refuses to run.
    const project = await projectWith(manager, node, row === "pnpm" ? "pnpm init" : undefined);
    expect(GUIDE[0].text).toContain(commandIn(TARBALLS, "npm"));
    const file = manager === "npm@latest" ? tarball() : untypedTarball();
    await project.expect(`cp ${file} seedbed-1.tgz && ${cached(commandIn(TARBALLS, row))}`);
    for (const { text } of GUIDE.filter(({ info }) => info === "sh guide"))
      expect(
        await project.expect(
          text.replace("npx", runner).replace("--base", "--workers 1 --no-shrink --bail --base"),
          text.includes("# exit 1") ? 1 : 0,
        ),
      ).toMatch(/^(?:held|failed): \d+ run/m);
    const printed = await project.expect(`${runner} seedbed init`);
    expect(printed).toContain("installs Seedbed from seedbed-1.tgz");
    expect(printed).toContain(`Next: ${runner} seedbed campaign`);
    // Every npm gets the same workflow, so an older one only has to accept its own lock file.
    if (/^npm@\d/.test(manager)) await project.expect(cached("npm ci --dry-run"));
    else await runWorkflow(project);
  },
);

test.each([
  ["npm@12", "npm 12", "sources"],
  ["npm@11", "npm 10 and 11", "prebuilt"],
] as const)("the git URL with %s", async (manager, row, branch) => {
  const project = await projectWith(manager, 24);
  await project.expect(cached(commandIn(GIT_URLS, row)).replace("URL", await gitUrl(branch)));
  if (manager === "npm@12") {
    await project.expect("npx seedbed init");
    await runWorkflow(project);
  } else {
    addFixtures(project);
    await FEATURES.campaign(project);
    await FEATURES.lua(project);
  }
});

test("a package without its build prints the command that repairs it", async () => {
  const project = await projectWith("npm@11", 24);
  project.write({ ".npmrc": "ignore-scripts=true\n" });
  await project.expect(`${NPM_INSTALL} ${await gitUrl("prebuilt")}`);
  const message = await project.expect("npx --no-install seedbed --version", 64);
  expect(message).toContain("installed without its build");
  await project.expect(cached(/Run: (.*)/.exec(message)[1]));
  expect(await project.expect("npx --no-install seedbed --version")).toMatch(/^\d+\.\d+\.\d+$/m);
});
