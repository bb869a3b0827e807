/** The package manager of the user's project, for the commands that Seedbed prints. */
import * as fs from "node:fs";
import * as path from "node:path";

export type PackageManager = "npm" | "pnpm" | "Yarn" | "Yarn 1" | "Bun";

/**
 * Each package manager's commands to run a project's binary and to add a development dependency. Yarn 1 uses npx,
 * because `yarn` would change the working directory to the project's root.
 */
const COMMANDS: { readonly [manager in PackageManager]: { readonly run: string; readonly add: string } } = {
  npm: { run: "npx", add: "npm install --save-dev" },
  pnpm: { run: "pnpm exec", add: "pnpm add --save-dev" },
  Yarn: { run: "yarn", add: "yarn add --dev" },
  "Yarn 1": { run: "npx", add: "yarn add --dev" },
  Bun: { run: "bunx", add: "bun add --dev" },
};

/** Files that identify a project's package manager. If a folder has several, the earliest in this list decides. */
const FILES: readonly (readonly [file: string, manager: PackageManager])[] = [
  ["pnpm-lock.yaml", "pnpm"],
  ["pnpm-workspace.yaml", "pnpm"],
  ["package-lock.json", "npm"],
  ["yarn.lock", "Yarn"],
  ["bun.lock", "Bun"],
  ["bun.lockb", "Bun"],
  ["node_modules/.pnpm", "pnpm"],
];

/** Returns the command that runs Seedbed in the project that contains `folder`, such as "npx seedbed". */
export function seedbedCommand(folder: string = process.cwd()): string {
  return `${COMMANDS[managerAround(folder)].run} seedbed`;
}

/** The command that adds development dependencies to the project in the working directory. */
export function installCommand(specs: readonly string[]): string {
  return `${COMMANDS[managerAround(process.cwd())].add} ${specs.join(" ")}`;
}

/** Returns the package manager whose files are in this folder itself (not in an ancestor), or null. */
export function managerIn(folder: string): PackageManager | null {
  const manager = FILES.find(([file]) => fs.existsSync(path.join(folder, file)))?.[1] ?? null;
  const isYarn1 = manager === "Yarn" && !/^__metadata:/m.test(startOf(path.join(folder, "yarn.lock")));
  return isYarn1 ? "Yarn 1" : manager;
}

/**
 * Returns the package manager of the nearest folder that has one, or npm. The search stops at the root of the git
 * repository, because a lock file above it belongs to another project.
 */
function managerAround(folder: string): PackageManager {
  const parent = path.dirname(folder);
  const isTop = parent === folder || fs.existsSync(path.join(folder, ".git"));
  return managerIn(folder) ?? (isTop ? "npm" : managerAround(parent));
}

/**
 * Returns the first KiB of a file, since a lock file can be huge. An unreadable file counts as empty, because the
 * result only affects a hint.
 */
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
