/** `seedbed init`: a starter that passes as written: a system, a scenario over it, and a CI file. */
import * as fs from "node:fs";
import * as path from "node:path";
import { EXIT, UsageError } from "../../runtime/errors.ts";
import { makeFolder, writeWhole } from "../../campaign/store/store.ts";
import { compilerSettings, goStarterOf, INSTALLS, REGISTER, type Starter, starterOf, workflowOf } from "../starter.ts";
import { typeScriptStarterOf } from "../model-starter.ts";
import { shellIn } from "../../runtime/shell.ts";
import { makeTerminal } from "../terminal.ts";

export type InitArguments = {
  readonly folder: string;
  readonly workload?: string | undefined;
  readonly go?: boolean | undefined;
  readonly typescript?: boolean | undefined;
  readonly color?: boolean | undefined;
};

const NODE_TYPES = path.join("node_modules", "@types", "node");

export function initCommand(args: InitArguments): number {
  if (args.folder === "") throw new UsageError("init: the folder name is empty. Omit it to use the working directory.");
  const terminal = makeTerminal(args);
  const folder = path.resolve(args.folder);
  const starter = starterFor(args, folder);
  // The settings of a project around the starter are the project's.
  const needsSettings = starter.scenario.endsWith(".ts") && nearestWith("tsconfig.json", folder) === null;
  const files: { [name: string]: string } = {
    ...starter.files,
    ...workflowFile(starter, folder),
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
  // The register has cheap runs, and with fewer a campaign would often name a rare setting as untested.
  const next = `npx seedbed campaign ${starter.scenario} --seeds ${starter === REGISTER ? 200 : 50}`;
  terminal.out(`\nNext: ${folder === process.cwd() ? next : shellIn(args.folder, next)}\n`);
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
  const before = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  const lines = before.split(/\r?\n/);
  const missing = IGNORED.filter((name) => !lines.includes(name) && !lines.includes(name.slice(0, -1)));
  if (missing.length === 0) return false;
  const start = before === "" || before.endsWith("\n") ? before : `${before}\n`;
  writeWhole(file, `${start}${missing.join("\n")}\n`);
  return true;
}

/** GitHub reads workflows only at the root of the repository. The name is relative to `folder`. */
function workflowFile(starter: Starter, folder: string): { [name: string]: string } {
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
  return { [path.relative(folder, file)]: workflowOf(starter, place, withOwnVersion(installIn(project), project)) };
}

/** Without a version, npx fetches the newest package manager, which may refuse what the project's own installs. */
function withOwnVersion(install: string | undefined, project: string): string | undefined {
  // pnpm records its version at each installation, in the same form as the manifest's field.
  const files = ["package.json", "node_modules/.modules.yaml"].map((name) => path.join(project, name));
  const text = files.flatMap((file) => (fs.existsSync(file) ? fs.readFileSync(file, "utf8") : [])).join("\n");
  const [, name, major] = /\bpackageManager"?\s*:\s*["']?(pnpm|bun)@(\d+)/.exec(text) ?? [];
  return name === undefined ? install : install?.replace(`--yes ${name} `, `--yes ${name}@${major} `);
}

function workspaceOf(folder: string): string | null {
  const manifest = path.join(folder, "package.json");
  const isDeclared = fs.existsSync(manifest) && /"workspaces"\s*:/.test(fs.readFileSync(manifest, "utf8"));
  if (isDeclared || fs.existsSync(path.join(folder, "pnpm-workspace.yaml"))) return folder;
  return path.dirname(folder) === folder ? null : workspaceOf(path.dirname(folder));
}

/** The nearest directory, from `folder` upwards, that has this entry. */
function nearestWith(name: string, folder: string): string | null {
  if (fs.existsSync(path.join(folder, name))) return folder;
  const parent = path.dirname(folder);
  return parent === folder ? null : nearestWith(name, parent);
}
