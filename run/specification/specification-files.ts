/** Finds the modules of a scenario's TLA+ specification: those that Seedbed includes, or a project's own. */
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, shownPath, UsageError } from "../../runtime/command/errors.ts";
import { findWithExtension } from "../../runtime/files/find-file.ts";
import { toolRoot } from "../../runtime/sources/version.ts";
import { hashCode } from "../../runtime/sources/sources.ts";

type Modules = { readonly folder: string; readonly module: string };
type Specification = Modules & { readonly also?: readonly Modules[] };
type Specified = { readonly specification?: Specification };

/** A TLA+ specification cannot be used in any run, for example because a module is missing or invalid. */
export class SpecificationError extends UsageError {
  constructor({ module }: Modules, problem: string) {
    super(`The specification ${quoted(module)} cannot be used: ${problem}`);
  }
}

export function partsOf({ specification }: Specified): readonly Modules[] {
  return specification === undefined ? [] : [specification, ...(specification.also ?? [])];
}

/** True if the specification is one of those that ship with Seedbed, and not a project's own. */
export function isIncluded({ folder, module }: Modules): boolean {
  return /^\w[\w/-]*$/.test(folder) && includedFolders(folder).some((each) => hasModule(each, module));
}

export function hasOwnSpecification(scenario: Specified): boolean {
  return !partsOf(scenario).every(isIncluded);
}

/**
 * Makes the folders of a project's own modules absolute, so that they stay valid in scenarios that other files derive
 * from this one. `fileOf` returns the scenario's file.
 */
export function withAbsoluteFolders<T extends Specified>(scenario: T, fileOf: () => string | null): T {
  const isSettled = (part: Modules): boolean => path.isAbsolute(part.folder) || isIncluded(part);
  if (partsOf(scenario).every(isSettled)) return scenario;
  const file = fileOf();
  const base = file === null ? process.cwd() : path.dirname(path.resolve(file));
  const [main, ...also] = partsOf(scenario).map((part) =>
    isSettled(part) ? part : { ...part, folder: findFolder(part, base) },
  );
  return { ...scenario, specification: { ...main, ...(also.length === 0 ? {} : { also }) } };
}

/** Returns the folder that contains the specification's root module. Throws SpecificationError if there is none. */
export function specificationFolder(part: Modules): string {
  const folder = findFolder(part, process.cwd());
  if (hasModule(folder, part.module)) return folder;
  const missing = fs.existsSync(folder) ? `file ${path.join(folder, part.module)}.tla` : `folder ${folder}`;
  throw new SpecificationError(
    part,
    `there is no ${shownPath(missing)}.\nSet specification.folder to a path from the scenario's file, such as "./specs", and module to a file in it, without ".tla".`,
  );
}

/** Throws SpecificationError if a root module is missing, whether or not this run would be validated. */
export function demandSpecification(scenario: Specified): void {
  for (const part of partsOf(scenario)) specificationFolder(part);
}

/** Returns a hash of the project's own TLA+ modules and configurations, or undefined if the scenario has none. */
export function hashSpecification(scenario: Specified): string | undefined {
  const own = partsOf(scenario).filter((part) => !isIncluded(part));
  if (own.length === 0) return undefined;
  const parts: Buffer[] = [];
  for (const folder of own.map(specificationFolder))
    for (const name of fs.readdirSync(folder).sort()) {
      const file = path.join(folder, name);
      if (/\.(tla|cfg)$/i.test(name) && fs.statSync(file, { throwIfNoEntry: false })?.isFile() === true)
        parts.push(Buffer.from(`${name}\0`), fs.readFileSync(file), Buffer.of(0));
    }
  return hashCode(Buffer.concat(parts));
}

/**
 * Returns the folder that contains the root module. If none does, returns the most likely intended folder, for the
 * error message.
 */
function findFolder(part: Modules, base: string): string {
  const { folder, module } = part;
  if (path.isAbsolute(folder)) return folder;
  const own = [path.resolve(base, folder), ...[base, projectOf(base)].map((root) => specsIn(root, folder))];
  // Search Seedbed's own tla/specs last, so that paths relative to it keep working.
  const folders = [...(isIncluded(part) ? [] : own), ...includedFolders(folder)];
  return folders.find((each) => hasModule(each, module)) ?? own.find((each) => fs.existsSync(each)) ?? own[0]!;
}

function projectOf(folder: string): string {
  const parent = path.dirname(folder);
  return parent === folder || fs.existsSync(path.join(folder, "package.json")) ? folder : projectOf(parent);
}

function includedFolders(name: string): string[] {
  return [toolRoot(), path.dirname(toolRoot())].map((root) => specsIn(root, name));
}

function specsIn(root: string, name: string): string {
  return path.join(root, "tla", "specs", name);
}

function hasModule(folder: string, module: string): boolean {
  return findWithExtension(path.join(folder, module), ".tla") !== undefined;
}
