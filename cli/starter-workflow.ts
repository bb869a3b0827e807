/** The GitHub workflow that `seedbed init` writes, for the project's layout and package manager. */
import * as fs from "node:fs";
import * as path from "node:path";
import { managerIn, type PackageManager, seedbedCommand } from "../runtime/packages/package-manager.ts";
import { nearestWith, textIn } from "./project-files.ts";
import { REGISTER, type Starter } from "./starter.ts";

/** `name` is relative to the starter's folder. The notes say what the user must still do. */
export type Workflow = { readonly name: string; readonly text: string; readonly notes: string[] };

/** Where a starter lies. Both paths lead from the repository's root, with slashes, and are empty for the root. */
type Place = { readonly folder: string; readonly project: string };
type Commands = { readonly install: string; readonly seedbed: string };

/** Also the short forms, such as `github:owner/name` and `owner/name`. */
const GIT_URL = /^(?:git|bitbucket:|\w[\w-]*\/)|\.git(?:#|$)/;
/** Without the option, pnpm fails for the build scripts of swc and esbuild, which Seedbed does not need. */
const PNPM_INSTALL = "pnpm install --config.strict-dep-builds=false";
/** For a project that has installed nothing yet. */
const ANY_INSTALL = `if [ -f package-lock.json ]; then npm ci; elif [ -f pnpm-lock.yaml ]; then npx --yes ${PNPM_INSTALL}; else npm install; fi`;

/** GitHub reads workflows only at the root of the repository. */
export function workflowFor(starter: Starter, folder: string): Workflow {
  const root = nearestWith(".git", folder) ?? folder;
  const fromRoot = (directory: string): string => path.relative(root, directory).split(path.sep).join("/");
  // A package of a workspace is installed from the workspace's root, unless it has a lock file of its own.
  const projects = [nearestWith("package.json", folder), workspaceOf(folder)].flatMap((each) =>
    each === null || fromRoot(each).startsWith("..") ? [] : each,
  );
  const project = projects.find(managerIn) ?? projects.at(-1) ?? folder;
  const manager = managerIn(project);
  const place = { folder: fromRoot(folder), project: fromRoot(project) };
  const words = ["seedbed", ...place.folder.split(/\W+/), starter === REGISTER ? "" : starter.name].filter(Boolean);
  const file = path.join(root, ".github", "workflows", `${words.join("-")}.yml`);
  const holder = projects.find(sourceIn) ?? project;
  const usual = manager === null ? ANY_INSTALL : installCommandFor(manager, project);
  // npm 12 refuses a git dependency by default. "root" would not cover that of a package in a workspace.
  const allowGit = `$& --allow-git=${holder === project ? "root" : "all"}`;
  const install = GIT_URL.test(sourceIn(holder))
    ? usual.replace(/\bnpm (?:ci|install(?! --global))/g, allowGit)
    : usual;
  const notes = tarballNotes(holder, root);
  if (manager === "pnpm" && !/@swc\/core["']?: *(?:true|false)/.test(textIn(project, "pnpm-workspace.yaml")))
    notes.push(
      'If pnpm install fails for ignored build scripts, add this to pnpm-workspace.yaml: allowBuilds: { "@swc/core": false, esbuild: false }',
    );
  const text = workflowText(starter, place, { install, seedbed: seedbedCommand(project) });
  return { name: path.relative(folder, file), text, notes };
}

/** A runner has only npm, which refuses to run in a project whose `devEngines` names another manager, unless globally. */
function installCommandFor(manager: PackageManager, project: string): string {
  // pnpm records its version at each installation, in the same form as the manifest's field.
  const text = textIn(project, "package.json") + textIn(project, "node_modules/.modules.yaml");
  const [, declared, major] = /\bpackageManager"?\s*:\s*["']?(pnpm|bun|yarn)@(\d+)/.exec(text) ?? [];
  // The newest version of a manager may refuse what the project's own installs.
  const own = (name: string): string => (declared === name ? `${name}@${major}` : name);
  switch (manager) {
    case "npm":
      return "npm ci";
    case "pnpm":
      return `npm install --global ${own("pnpm")} && ${PNPM_INSTALL}`;
    case "Bun":
      return `npm install --global ${own("bun")} && bun install --frozen-lockfile`;
    case "Yarn 1":
      return "npm install --global yarn@1 && yarn install --frozen-lockfile";
    case "Yarn":
      // Corepack starts the declared version. Without one it starts Yarn 1, which cannot read a later lock file.
      return `npm install --global ${declared === "yarn" ? "corepack" : "@yarnpkg/cli-dist@4"} && yarn install --immutable`;
  }
}

/** Seedbed comes from the project's package.json. It is never fetched by name: the registry has no such package. */
function workflowText({ name, scenario }: Starter, { folder, project }: Place, { install, seedbed }: Commands): string {
  const within = (directory: string): string =>
    directory === "" ? "" : `\n        working-directory: ${JSON.stringify(directory)}`;
  const lock = path.posix.join(project, "package-lock.json").replaceAll("'", "''");
  const lockPath = project === "" ? "" : `, cache-dependency-path: ${JSON.stringify(`${project}/package-lock.json`)}`;
  const installed = seedbed.replace(/^(?:npx|bunx)/, "$& --no-install");
  return `name: seedbed
on:
  push:
  pull_request:
  schedule: [{ cron: "17 2 * * *" }]
permissions:
  contents: read
jobs:
  campaign:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    env:
      # A commit is searched for five minutes. Each night searches for longer, with seeds of its own.
      NIGHT_LIMIT: \${{ github.event.schedule && '30m' || '' }}
      NIGHT_BASE: \${{ github.event.schedule && github.run_id || '' }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        # Runs of unmodified Node programs replay only on the exact version, so keep this one equal to yours.
        with: { node-version: ${process.versions.node}, package-manager-cache: false, cache: "\${{ hashFiles('${lock}') != '' && 'npm' || '' }}"${lockPath} }
      # package.json must name seedbed: a tarball that is committed, or a git URL.
      - run: ${install}${within(project)}
      # Repros in corpus/${name}.jsonl run first. To add one: ${seedbed} keep path/to/repro.json [--known "reason"]
      # To compare costs, commit a baseline: ${seedbed} campaign ${scenario} --base main --save-baseline ${name}.baseline.json
      - run: ${installed} campaign ${scenario} --seeds unlimited --time-limit "\${NIGHT_LIMIT:-5m}" --base "\${NIGHT_BASE:-$GITHUB_SHA}" --max-failures 100 --out seedbed-results $([ -f ${name}.baseline.json ] && echo --baseline ${name}.baseline.json)${within(folder)}
      - uses: actions/upload-artifact@v7
        if: failure()
        with: { name: seedbed-results, path: ${folder === "" ? "seedbed-results" : JSON.stringify(`${folder}/seedbed-results`)} }
`;
}

/** Where a package takes Seedbed from. Empty if it does not depend on it. */
function sourceIn(folder: string): string {
  return /[dD]ependencies"\s*:\s*\{[^}]*"seedbed"\s*:\s*"([^"]*)"/.exec(textIn(folder, "package.json"))?.[1] ?? "";
}

/** The workflow's runner has only the files of the repository. */
function tarballNotes(holder: string, root: string): string[] {
  const source = sourceIn(holder);
  if (!/^(?:(?:git\+)?file:|\.|\/)/.test(source)) return [];
  const file = source.replace(/^(?:git\+)?file:/, "");
  const fromRoot = path.relative(root, path.resolve(holder, file));
  if (path.isAbsolute(file) || fromRoot.startsWith(".."))
    return [
      `The workflow cannot reach ${source}. Copy Seedbed's tarball into the repository, install it by its relative path, and commit it.`,
    ];
  return [`The workflow installs Seedbed from ${fromRoot}. Commit it there, even if .gitignore lists it.`];
}

function workspaceOf(folder: string): string | null {
  const isDeclared = /"workspaces"\s*:/.test(textIn(folder, "package.json"));
  if (isDeclared || fs.existsSync(path.join(folder, "pnpm-workspace.yaml"))) return folder;
  return path.dirname(folder) === folder ? null : workspaceOf(path.dirname(folder));
}
