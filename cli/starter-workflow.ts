/** The GitHub workflow that `seedbed init` writes, for the project's layout and package manager. */
import * as fs from "node:fs";
import * as path from "node:path";
import { managerIn, type PackageManager, seedbedCommand } from "../runtime/packages/package-manager.ts";
import { nearestWith, textIn } from "./project-files.ts";
import { REGISTER, type Starter } from "./starter.ts";

/**
 * A generated workflow file. `name` is its path relative to the starter project's folder, and `notes` say what the user
 * must still do.
 */
export type Workflow = { readonly name: string; readonly text: string; readonly notes: string[] };

/**
 * The paths of the starter's folder and of its project. Both are relative to the repository's root, use forward
 * slashes, and are empty for the root itself.
 */
type Place = { readonly folder: string; readonly project: string };
type Commands = { readonly install: string; readonly seedbed: string };

/** Matches a git dependency specifier, including the short forms `github:owner/name` and `owner/name`. */
const GIT_URL = /^(?:git|bitbucket:|\w[\w-]*\/)|\.git(?:#|$)/;
/**
 * The install command for pnpm. Without the option, pnpm fails because of the ignored build scripts of swc and esbuild,
 * which Seedbed does not need.
 */
const PNPM_INSTALL = "pnpm install --config.strict-dep-builds=false";
/** The install command for a project whose package manager is not known yet. It chooses one by the lock file. */
const ANY_INSTALL = `if [ -f package-lock.json ]; then npm ci; elif [ -f pnpm-lock.yaml ]; then npx --yes ${PNPM_INSTALL}; else npm install; fi`;

/**
 * Generates the GitHub workflow for a starter project. The file goes to the repository's root, the only place where
 * GitHub reads workflows.
 */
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
  // npm 12 refuses git dependencies by default. `--allow-git=root` would not cover the dependency of a workspace
  // package, so that needs "all".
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

/**
 * Returns the workflow's install command. A GitHub runner has only npm, so other package managers are installed first.
 * That is done globally, because npm otherwise refuses to run in a project whose `devEngines` names another manager.
 */
function installCommandFor(manager: PackageManager, project: string): string {
  // Also read .modules.yaml, in which pnpm records its version in the same form as the `packageManager` field of
  // package.json.
  const text = textIn(project, "package.json") + textIn(project, "node_modules/.modules.yaml");
  const [, declared, major] = /\bpackageManager"?\s*:\s*["']?(pnpm|bun|yarn)@(\d+)/.exec(text) ?? [];
  // Pin the project's major version of the package manager, because the newest version may refuse to install the
  // project.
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
      // Corepack runs the Yarn version that the project declares. Without a declaration it would run Yarn 1, which
      // cannot read newer lock files.
      return `npm install --global ${declared === "yarn" ? "corepack" : "@yarnpkg/cli-dist@4"} && yarn install --immutable`;
  }
}

/**
 * Returns the workflow's YAML. It runs the Seedbed from the project's package.json, and never fetches it by name,
 * because the npm registry has no such package.
 */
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
    timeout-minutes: 60
    env:
      # A commit is searched for five minutes. Each night searches for longer, with seeds of its own.
      NIGHT_LIMIT: \${{ github.event.schedule && '30m' || '' }}
      NIGHT_BASE: \${{ github.event.schedule && github.run_id || '' }}
      # A push or pull request is tested with --changed, unless the clone lacks this commit.
      SINCE: \${{ github.event.pull_request.base.sha || github.event.before }}
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: actions/setup-node@v7
        # Runs of unmodified Node programs replay only on the exact version, so keep this one equal to yours.
        with: { node-version: ${process.versions.node}, package-manager-cache: false, cache: "\${{ hashFiles('${lock}') != '' && 'npm' || '' }}"${lockPath} }
      # package.json must name seedbed: a tarball that is committed, or a git URL.
      - run: ${install}${within(project)}
      # Repros in corpus/${name}.jsonl run first. To add one: ${seedbed} keep path/to/repro.json [--known "reason"]
      # To compare costs, commit a baseline: ${seedbed} campaign ${scenario} --base main --save-baseline ${name}.baseline.json
      - run: ${installed} campaign ${scenario} --seeds unlimited --time-limit "\${NIGHT_LIMIT:-5m}" --base "\${NIGHT_BASE:-$GITHUB_SHA}" --max-failures 100 --out seedbed-results $(git cat-file -e "$SINCE" 2>/dev/null && echo --changed "$SINCE") $([ -f ${name}.baseline.json ] && echo --baseline ${name}.baseline.json)${within(folder)}
      # Each night, bring each fixed bug back, and check that its regression test still fails.
      - run: test ! -d corpus/bugs || ${installed} corpus verify${within(folder)}
        if: \${{ github.event.schedule && !cancelled() }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with: { name: seedbed-results, path: ${folder === "" ? "seedbed-results" : JSON.stringify(`${folder}/seedbed-results`)} }
`;
}

/** Returns the `seedbed` dependency specifier in the folder's package.json, or an empty string if there is none. */
function sourceIn(folder: string): string {
  return /[dD]ependencies"\s*:\s*\{[^}]*"seedbed"\s*:\s*"([^"]*)"/.exec(textIn(folder, "package.json"))?.[1] ?? "";
}

/**
 * Returns advice if Seedbed is installed from a local file. That file must be committed, because the workflow's runner
 * has only the repository.
 */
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
