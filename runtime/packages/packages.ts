/**
 * Finds and loads optional packages (package-table.ts). The search starts in the user's application. Node's lookup from
 * Seedbed's directory would miss a package that a workspace did not hoist, and might find a different version than the
 * application uses.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { pathToFileURL } from "node:url";
import { UsageError } from "../command/errors.ts";
import { noteRead } from "../loader/read-files.mjs";
import { installCommand } from "./package-manager.ts";
import { optionalPackage } from "./package-table.ts";
import { toolRoot } from "../sources/version.ts";
import { refusePlugAndPlay } from "./plug-and-play.ts";

/** An optional package is missing, or its version is not supported. */
export class PackageError extends UsageError {}

export type InstalledPackage = {
  /** Real path of the package's directory. */
  readonly folder: string;
  readonly version: string;
  /** Real path of the file that `import` loads. */
  readonly entry: string;
  /** The name under which the package resolves from the directory `base`. It may be an alias. */
  readonly specifier: string;
  readonly base: string;
};

type Manifest = { readonly version?: string; readonly main?: string; readonly exports?: unknown };

const IS_CLONE = import.meta.url.endsWith(".ts");
const IMPORT_CONDITIONS: readonly string[] = [".", "node", "import", "default"];

/** A folder for optional packages whose versions conflict with the project's own, relative to the working directory. */
const PRIVATE_FOLDER = ".seedbed/packages";

/**
 * Returns the directories from which a package is looked up, in order: `first`, `PRIVATE_FOLDER` if it applies, the
 * working directory, and Seedbed's own.
 */
export function searchPath(name: string, first: readonly string[] = []): string[] {
  const { folder = "", sharedAdvice } = optionalPackage(name);
  const separate = sharedAdvice === undefined && fs.existsSync(PRIVATE_FOLDER) ? [path.resolve(PRIVATE_FOLDER)] : [];
  return [...first, ...separate, process.cwd(), path.join(toolRoot(), folder)];
}

/** Returns the alias under which a project can install a second version of a package, for Seedbed alone. */
export function aliasOf(name: string): string {
  return `seedbed-${path.posix.basename(name)}`;
}

/** The real directory of the package that Node would load from `base`; null if there is none. */
export function packageFolder(name: string, base: string): string | null {
  for (let folder = base; ; folder = path.dirname(folder)) {
    const candidate = path.join(folder, "node_modules", name);
    noteRead(candidate, "probed");
    if (fs.existsSync(candidate)) return fs.realpathSync(candidate);
    if (path.dirname(folder) === folder) return null;
  }
}

export function installedAt(specifier: string, base: string): InstalledPackage | null {
  const folder = packageFolder(specifier, base);
  if (folder === null) return null;
  let manifest: Manifest;
  try {
    manifest = JSON.parse(fs.readFileSync(path.join(folder, "package.json"), "utf8")) as Manifest;
  } catch {
    // An interrupted install can leave no valid package.json. Treat the package as missing, so the user installs it
    // again.
    return null;
  }
  const entry = path.join(folder, importTarget(manifest.exports) ?? manifest.main ?? "index.js");
  return { folder, version: manifest.version ?? "0.0.0", entry, specifier, base };
}

/**
 * Returns the file that a package's `exports` selects for `import`. Node 20 cannot resolve an import relative to
 * another directory, and `require.resolve` would select the CommonJS build.
 */
function importTarget(exported: unknown): string | undefined {
  if (typeof exported === "string") return exported;
  return Object.entries(exported ?? {})
    .filter(([condition]) => IMPORT_CONDITIONS.includes(condition))
    .map(([, target]) => importTarget(target))
    .find((target) => target !== undefined);
}

/** True if Seedbed supports this version of an optional package. A prerelease counts as its release. */
export function isSupported(name: string, version: string): boolean {
  const { from, below } = optionalPackage(name);
  return compareVersions(version, from) >= 0 && compareVersions(version, below) < 0;
}

function compareVersions(a: string, b: string): number {
  const [x, y] = [a, b].map((version) => version.split(".", 3).map((part) => Number.parseInt(part, 10)));
  return x!.map((part, i) => part - y![i]!).find((difference) => difference !== 0) ?? 0;
}

function copiesOf(name: string, bases: readonly string[]): InstalledPackage[] {
  const isShared = optionalPackage(name).sharedAdvice !== undefined;
  const specifiers = isShared ? [name] : [aliasOf(name), name];
  const copies = bases.flatMap((base) => specifiers.flatMap((specifier) => installedAt(specifier, base) ?? []));
  return isShared ? copies.slice(0, 1) : copies;
}

/** Returns the first installed copy of an optional package that has a supported version, or null. */
export function findPackage(name: string, bases: readonly string[] = searchPath(name)): InstalledPackage | null {
  return copiesOf(name, bases).find(({ version }) => isSupported(name, version)) ?? null;
}

/**
 * Returns a supported installation of each named package, in order. Throws one PackageError that lists all missing or
 * unsupported packages, with the install command. `feature` is the subject of that message, and `first` lists
 * directories to search first.
 */
export function requirePackages(
  feature: string,
  names: readonly string[],
  first: readonly string[] = [],
): InstalledPackage[] {
  const found = names.map((name) => findPackage(name, searchPath(name, first)));
  if (found.every((copy) => copy !== null)) return found;
  refusePlugAndPlay();
  const problems = names
    .filter((_, i) => found[i] === null)
    .map((name) => ({ name, version: copiesOf(name, searchPath(name, first))[0]?.version }));
  throw new PackageError(`${feature} needs ${problems.map(describeProblem).join(", ")}. ${adviceFor(problems, names)}`);
}

export async function importPackage<Module>({ entry }: InstalledPackage): Promise<Module> {
  return (await import(pathToFileURL(entry).href)) as Module;
}

/**
 * A package that cannot be used. `version` is the unsupported version that was found, or undefined if it is not
 * installed.
 */
export type Problem = { readonly name: string; readonly version: string | undefined };

export function describeProblem({ name, version }: Problem): string {
  const { from, below } = optionalPackage(name);
  return version === undefined ? `${name} (not installed)` : `${name} >=${from} <${below} (found ${version})`;
}

function adviceFor(problems: readonly Problem[], needed: readonly string[]): string {
  const rows = problems.map(({ name, version }) => ({
    name,
    isPresent: version !== undefined,
    ...optionalPackage(name),
  }));
  if (IS_CLONE && !path.relative(toolRoot(), process.cwd()).startsWith("..")) {
    const prefixOf = (folder: string): string => path.relative(process.cwd(), path.join(toolRoot(), folder)) || ".";
    const commands = rows.map(({ folder = "" }) => `npm ci --prefix ${prefixOf(folder)}`);
    return `Run: ${[...new Set(commands)].join(" && ")}`;
  }
  if (rows.some(({ isPresent, isPeer }) => isPresent && isPeer)) return separateInstallAdvice(needed);
  const specs = rows.map(({ name, isPresent, install, sharedAdvice }) =>
    isPresent && sharedAdvice === undefined ? `${aliasOf(name)}@npm:${name}@${install}` : `${name}@${install}`,
  );
  const notes = rows
    .filter(({ isPresent }) => isPresent)
    .map(({ name, sharedAdvice }) =>
      sharedAdvice === undefined
        ? `The alias leaves the project's own ${name} unchanged. `
        : `To keep this version, ${sharedAdvice}. Otherwise change it. `,
    );
  return `${notes.join("")}Run: ${installCommand(specs)}`;
}

export function separateInstallAdvice(names: readonly string[]): string {
  const specs = names.map((name) => `${name}@${optionalPackage(name).install}`).join(" ");
  return `A separate directory leaves the project's own versions unchanged. Run: npm install --prefix ${PRIVATE_FOLDER} ${specs}`;
}
