/** `seedbed init`: writes a starter project that passes unchanged: a small system, its scenario and a CI workflow. */
import * as fs from "node:fs";
import * as path from "node:path";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { makeFolder, writeWhole } from "../../campaign/store/store.ts";
import { compilerSettings, goStarterOf, REGISTER, type Starter, starterOf } from "../starter.ts";
import { typeScriptStarterOf } from "../model-starter.ts";
import { nearestWith, textIn } from "../project-files.ts";
import { REPLICATED } from "../replicated-starter.ts";
import { workflowFor } from "../starter-workflow.ts";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { shellIn } from "../../runtime/text/shell.ts";
import { packageRoot } from "../../runtime/sources/version.ts";
import { makeTerminal, shortPath } from "../terminal.ts";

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
  // Write a tsconfig.json only if the enclosing project has none.
  const needsSettings = starter.scenario.endsWith(".ts") && nearestWith("tsconfig.json", folder) === null;
  const workflow = workflowFor(starter, folder);
  const files: { [name: string]: string } = {
    ...starter.files,
    [workflow.name]: workflow.text,
    ...(needsSettings && { "tsconfig.json": compilerSettings(nearestWith(NODE_TYPES, folder) !== null) }),
  };
  // The starters of all workloads share rpc.mjs, so an identical existing copy is not a conflict.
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
    // Remove the files written so far, because the next `init` would refuse to overwrite them.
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
  // The register starter gets more seeds: its runs are cheap, and with fewer a campaign would often report a rare
  // setting as untested.
  const next = `${seedbedCommand(folder)} campaign ${starter.scenario} --seeds ${starter === REGISTER ? 200 : 50}`;
  // Prefer the path through node_modules/seedbed. With pnpm the real folder has the version in its name, so an upgrade
  // would break that path.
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
  if (workload === "replicated") return REPLICATED;
  return typescript === true ? typeScriptStarterOf(workload) : starterOf(workload);
}

/**
 * Returns the relative path from `folder` to Seedbed's Go module in the project's node_modules, even if Seedbed is not
 * installed yet.
 */
function goPackagesFrom(folder: string): string {
  const installed = path.join("node_modules", "seedbed");
  const project = nearestWith(installed, folder) ?? nearestWith("package.json", folder) ?? folder;
  return path
    .relative(folder, path.join(project, installed, "go"))
    .split(path.sep)
    .join("/");
}

const IGNORED = [".seedbed/", "node_modules/", "seedbed-results/"];

/** Adds the folders of campaign results and installed packages to .gitignore. Returns true if it changed the file. */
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
