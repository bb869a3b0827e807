/** The package manager of the user's project, for the commands that Seedbed prints. */
import * as fs from "node:fs";
import * as path from "node:path";

export type PackageManager = "npm" | "pnpm" | "Yarn" | "Yarn 1" | "Bun";

/** `run` starts a program of the project in the working directory. Yarn 1 would change to the project's root. */
const COMMANDS: { readonly [manager in PackageManager]: { readonly run: string; readonly add: string } } = {
  npm: { run: "npx", add: "npm install --save-dev" },
  pnpm: { run: "pnpm exec", add: "pnpm add --save-dev" },
  Yarn: { run: "yarn", add: "yarn add --dev" },
  "Yarn 1": { run: "npx", add: "yarn add --dev" },
  Bun: { run: "bunx", add: "bun add --dev" },
};

/** If a folder has several of these files, the first one decides. */
const FILES: readonly (readonly [file: string, manager: PackageManager])[] = [
  ["pnpm-lock.yaml", "pnpm"],
  ["pnpm-workspace.yaml", "pnpm"],
  ["package-lock.json", "npm"],
  ["yarn.lock", "Yarn"],
  ["bun.lock", "Bun"],
  ["bun.lockb", "Bun"],
  ["node_modules/.pnpm", "pnpm"],
];

/** The command that starts the Seedbed of the project around `folder`. */
export function seedbedCommand(folder: string = process.cwd()): string {
  return `${COMMANDS[managerAround(folder)].run} seedbed`;
}

/** The command that adds development dependencies to the project in the working directory. */
export function installCommand(specs: readonly string[]): string {
  return `${COMMANDS[managerAround(process.cwd())].add} ${specs.join(" ")}`;
}

/** The manager that has installed packages in exactly this folder, if any has. */
export function managerIn(folder: string): PackageManager | null {
  const manager = FILES.find(([file]) => fs.existsSync(path.join(folder, file)))?.[1] ?? null;
  const isYarn1 = manager === "Yarn" && !/^__metadata:/m.test(startOf(path.join(folder, "yarn.lock")));
  return isYarn1 ? "Yarn 1" : manager;
}

/** A lock file above the repository belongs to another project. */
function managerAround(folder: string): PackageManager {
  const parent = path.dirname(folder);
  const isTop = parent === folder || fs.existsSync(path.join(folder, ".git"));
  return managerIn(folder) ?? (isTop ? "npm" : managerAround(parent));
}

/** A lock file can have many megabytes. A hint is no reason to fail, so one that cannot be read counts as empty. */
function startOf(file: string): string {
  const bytes = Buffer.alloc(1024);
  let descriptor: number | null = null;
  try {
    descriptor = fs.openSync(file, "r");
    return bytes.toString("utf8", 0, fs.readSync(descriptor, bytes));
  } catch {
    return "";
  } finally {
    if (descriptor !== null) fs.closeSync(descriptor);
  }
}
