/**
 * Provides node_modules for an exported git revision. It shares the checkout's packages only if they are the versions
 * that the revision requires. Otherwise both versions would run the new packages, and a change in their data formats
 * would go unnoticed.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { shellIn } from "../../text/shell.ts";
import { topOf } from "../project/program.ts";
import { ancestorsOf, isWithin } from "../../files/paths.ts";
import { type Exported, link, VersionError } from "./revision.ts";

const NPM_LOCK = "package-lock.json";
const INSTALLS: readonly (readonly [lock: string, command: string])[] = [
  [NPM_LOCK, "npm ci"],
  ["npm-shrinkwrap.json", "npm ci"],
  ["pnpm-lock.yaml", "pnpm install --frozen-lockfile"],
  ["yarn.lock", "yarn install --frozen-lockfile"],
  ["bun.lock", "bun install --frozen-lockfile"],
];

type Table<T> = { readonly [name: string]: T };
type Locked = { readonly version?: string; readonly resolved?: string; readonly integrity?: string };

/**
 * Links the checkout's node_modules into the export that contains `within`. If they do not fit, throws VersionError
 * with the install command.
 */
export function providePackages(within: string, { repository, folder }: Exported, title: string): void {
  const old = topOf(within);
  if (old === null || !isWithin(old, folder)) return;
  const current = path.join(repository, path.relative(folder, old));
  const packages = path.join(old, "node_modules");
  if (fs.lstatSync(packages, { throwIfNoEntry: false })?.isDirectory()) return;
  const [lock, command] = INSTALLS.find(([name]) => fs.existsSync(path.join(old, name))) ?? [null, "npm install"];
  const difference = differenceOf(old, current, lock);
  if (difference === null) {
    const installed = ancestorsOf(current)
      .map((each) => path.join(each, "node_modules"))
      .find(fs.existsSync);
    if (installed !== undefined) link(installed, packages);
    return;
  }
  // Remove a link left by an earlier run. An install would follow it and change the checkout's packages.
  fs.rmSync(packages, { force: true });
  throw new VersionError(
    `The packages of ${title} are not installed, and those of the checkout do not fit: ${difference}. Run: (${shellIn(old, command)})`,
  );
}

/** Returns why the current packages cannot serve the old version, or null if they include everything that it needs. */
function differenceOf(old: string, current: string, lock: string | null): string | null {
  const wanted = dependenciesOf(old);
  const present = dependenciesOf(current);
  const isWorkspace =
    "workspaces" in jsonOf(old, "package.json") || fs.existsSync(path.join(old, "pnpm-workspace.yaml"));
  if (isWorkspace || Object.values(wanted).some((range) => /^(?:file:|link:|\.)(?!.*\.tgz$)/.test(range)))
    return "they link to the current sources";
  if (Object.keys(wanted).length === 0) return null;
  if (lock === null) {
    const changed = Object.keys(wanted).find((name) => wanted[name] !== present[name]);
    return changed === undefined ? null : `package.json differs in ${changed}`;
  }
  const [before, now] = [old, current].map((each) => jsonOf(each, lock)["packages"] as Table<Locked> | undefined);
  if (lock !== NPM_LOCK || before === undefined || now === undefined)
    return textOf(old, lock) === textOf(current, lock) ? null : `${lock} differs`;
  const identity = (locked?: Locked): string => `${locked?.version} ${locked?.integrity ?? locked?.resolved}`;
  const changed = Object.keys(before).find((name) => name !== "" && identity(before[name]) !== identity(now[name]));
  return changed === undefined ? null : `${lock} differs in ${changed.replace(/^node_modules\//, "")}`;
}

function dependenciesOf(folder: string): Table<string> {
  const { dependencies, devDependencies, optionalDependencies } = jsonOf(folder, "package.json");
  return Object.assign({}, devDependencies, dependencies, optionalDependencies);
}

/** Parses a JSON file. Returns an empty object if the file is missing or invalid. */
function jsonOf(folder: string, name: string): Table<unknown> {
  try {
    return { ...JSON.parse(textOf(folder, name).trimStart()) };
  } catch {
    return {};
  }
}

function textOf(folder: string, name: string): string {
  const file = path.join(folder, name);
  return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
}
