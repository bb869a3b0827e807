/** `seedbed init`: a starter that passes as written: a system, a scenario over it, and a CI file. */
import * as fs from "node:fs";
import * as path from "node:path";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { makeFolder, writeWhole } from "../../campaign/store/store.ts";
import {
  ANY_INSTALL,
  compilerSettings,
  goStarterOf,
  INSTALLS,
  REGISTER,
  type Starter,
  starterOf,
  workflowOf,
} from "../starter.ts";
import { typeScriptStarterOf } from "../model-starter.ts";
import { shellIn } from "../../runtime/shell.ts";
import { packageRoot } from "../../runtime/version.ts";
import { makeTerminal, shortPath } from "../terminal.ts";

export type InitArguments = {
  readonly folder: string;
  readonly workload?: string | undefined;
  readonly go?: boolean | undefined;
  readonly typescript?: boolean | undefined;
  readonly color?: boolean | undefined;
};

/** Also the short forms, such as `github:owner/name` and `owner/name`. */
const GIT_URL = /^(?:git|bitbucket:|\w[\w-]*\/)|\.git(?:#|$)/;
const NODE_TYPES = path.join("node_modules", "@types", "node");

export function initCommand(args: InitArguments): number {
  if (args.folder === "") throw new UsageError("init: the folder name is empty. Omit it to use the working directory.");
  const terminal = makeTerminal(args);
  const folder = path.resolve(args.folder);
  const starter = starterFor(args, folder);
  // The settings of a project around the starter are the project's.
  const needsSettings = starter.scenario.endsWith(".ts") && nearestWith("tsconfig.json", folder) === null;
  const workflow = workflowFor(starter, folder);
  const files: { [name: string]: string } = {
    ...starter.files,
    [workflow.name]: workflow.text,
    ...(needsSettings && { "tsconfig.json": compilerSettings(nearestWith(NODE_TYPES, folder) !== null) }),
  };
  // The toys of all workloads share it.
  const shared = path.join(folder, "rpc.mjs");
  if (fs.existsSync(shared) && fs.statSync(shared).isFile() && fs.readFileSync(shared, "utf8") === files["rpc.mjs"])
    delete files["rpc.mjs"];
  const present = Object.keys(files).filter((name) => fs.existsSync(path.join(folder, name)));
  if (present.length > 0) {
    throw new UsageError(
      `${folder} has ${present.join(", ")} already, and init overwrites nothing. Choose another folder.`,
    );
  }
  const begun: string[] = [];
  try {
    for (const [name, text] of Object.entries(files)) {
      const file = path.join(folder, name);
      makeFolder(path.dirname(file));
      begun.push(file);
      fs.writeFileSync(file, text);
    }
    const names = [...Object.keys(files), ...(ignoreStore(folder) ? [".gitignore"] : [])];
    for (const name of names) terminal.out(`wrote ${path.join(args.folder, name)}\n`);
  } catch (error) {
    // All or nothing: what is left would be refused by the next init.
    for (const file of begun) if (fs.existsSync(file)) fs.rmSync(file);
    throw new UsageError(
      `${folder} cannot be written (${(error as NodeJS.ErrnoException).code}). Choose another folder.`,
    );
  }
  if (folder !== process.cwd() && nearestWith(".git", folder) === null)
    terminal.out(
      `GitHub runs the workflow only if that folder is the top of a repository. For a folder inside of one, run git init before init.\n`,
    );
  for (const note of workflow.notes) terminal.out(`${note}\n`);
  // The register has cheap runs, and with fewer a campaign would often name a rare setting as untested.
  const next = `npx seedbed campaign ${starter.scenario} --seeds ${starter === REGISTER ? 200 : 50}`;
  // The real folder of pnpm has the version in its name, so that path would not outlast an upgrade.
  const linked = path.resolve("node_modules", "seedbed");
  const skill = shortPath(path.join(fs.existsSync(linked) ? linked : packageRoot(), "skills", "seedbed", "SKILL.md"));
  terminal.out(`\nTo test your own system, read this page or give it to a coding agent: ${skill}\n`);
  terminal.out(`Next: ${folder === process.cwd() ? next : shellIn(args.folder, next)}\n`);
  return EXIT.held;
}

function starterFor({ workload, go, typescript }: InitArguments, folder: string): Starter {
  if (go === true && typescript === true) throw new UsageError("init: --go and --typescript exclude each other.");
  if (go === true) return goStarterOf(workload, goPackagesFrom(folder));
  if (workload === undefined) return REGISTER;
  return typescript === true ? typeScriptStarterOf(workload) : starterOf(workload);
}

/** The path from `folder` to the Go module of the Seedbed that its project has, or will have. */
function goPackagesFrom(folder: string): string {
  const installed = path.join("node_modules", "seedbed");
  const project = nearestWith(installed, folder) ?? nearestWith("package.json", folder) ?? folder;
  return path
    .relative(folder, path.join(project, installed, "go"))
    .split(path.sep)
    .join("/");
}

const IGNORED = [".seedbed/", "node_modules/", "seedbed-results/"];

/** Results of campaigns and packages do not belong into git. Says whether there was anything to add. */
function ignoreStore(folder: string): boolean {
  const file = path.join(folder, ".gitignore");
  const before = textIn(folder, ".gitignore");
  const lines = before.split(/\r?\n/);
  const missing = IGNORED.filter((name) => !lines.includes(name) && !lines.includes(name.slice(0, -1)));
  if (missing.length === 0) return false;
  const start = before === "" || before.endsWith("\n") ? before : `${before}\n`;
  writeWhole(file, `${start}${missing.join("\n")}\n`);
  return true;
}

/** GitHub reads workflows only at the root of the repository. The name is relative to `folder`. */
function workflowFor(starter: Starter, folder: string): { name: string; text: string; notes: string[] } {
  const root = nearestWith(".git", folder) ?? folder;
  const fromRoot = (directory: string): string => path.relative(root, directory).split(path.sep).join("/");
  // A package of a workspace is installed from the workspace's root, unless it has a lock file of its own.
  const installIn = (directory: string): string | undefined =>
    INSTALLS.find(([name]) => fs.existsSync(path.join(directory, name)))?.[1];
  const projects = [nearestWith("package.json", folder), workspaceOf(folder)].flatMap((each) =>
    each === null || fromRoot(each).startsWith("..") ? [] : each,
  );
  const project = projects.find(installIn) ?? projects.at(-1) ?? folder;
  const place = { folder: fromRoot(folder), project: fromRoot(project) };
  const words = ["seedbed", ...place.folder.split(/\W+/), starter === REGISTER ? "" : starter.name].filter(Boolean);
  const file = path.join(root, ".github", "workflows", `${words.join("-")}.yml`);
  const holder = projects.find(sourceIn) ?? project;
  const install = withOwnVersion(installIn(project) ?? ANY_INSTALL, project);
  // npm 12 refuses a git dependency by default. "root" would not cover that of a package in a workspace.
  const allowGit = `$& --allow-git=${holder === project ? "root" : "all"}`;
  const command = GIT_URL.test(sourceIn(holder)) ? install.replace(/\bnpm (?:ci|install)/g, allowGit) : install;
  const notes = tarballNotes(holder, root);
  if (
    installIn(project)?.includes("pnpm") &&
    !/@swc\/core["']?: *(?:true|false)/.test(textIn(project, "pnpm-workspace.yaml"))
  )
    notes.push(
      'If pnpm install fails for ignored build scripts, add this to pnpm-workspace.yaml: allowBuilds: { "@swc/core": false, esbuild: false }',
    );
  return { name: path.relative(folder, file), text: workflowOf(starter, place, command), notes };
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

/** Without a version, npx fetches the newest package manager, which may refuse what the project's own installs. */
function withOwnVersion(install: string, project: string): string {
  // pnpm records its version at each installation, in the same form as the manifest's field.
  const text = textIn(project, "package.json") + textIn(project, "node_modules/.modules.yaml");
  const [, name, major] = /\bpackageManager"?\s*:\s*["']?(pnpm|bun|yarn)@(\d+)/.exec(text) ?? [];
  // Without that field, corepack starts Yarn 1, which cannot read the lock file of a later one.
  if (name !== "yarn" && install.includes("yarn") && textIn(project, "yarn.lock").includes("__metadata:"))
    return "npx --yes --package @yarnpkg/cli-dist@4 yarn install --immutable";
  return name === undefined ? install : install.replace(`--yes ${name} `, `--yes ${name}@${major} `);
}

/** Empty for a file that does not exist. */
function textIn(folder: string, name: string): string {
  const file = path.join(folder, name);
  return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
}

function workspaceOf(folder: string): string | null {
  const isDeclared = /"workspaces"\s*:/.test(textIn(folder, "package.json"));
  if (isDeclared || fs.existsSync(path.join(folder, "pnpm-workspace.yaml"))) return folder;
  return path.dirname(folder) === folder ? null : workspaceOf(path.dirname(folder));
}

/** The nearest directory, from `folder` upwards, that has this entry. */
function nearestWith(name: string, folder: string): string | null {
  if (fs.existsSync(path.join(folder, name))) return folder;
  const parent = path.dirname(folder);
  return parent === folder ? null : nearestWith(name, parent);
}
